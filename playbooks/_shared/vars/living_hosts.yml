---
# The plan of recover.yml adds the hosts that do not answer to the group cluster_dead.
cluster_plan_control_plane: "{{ groups.control_plane | default([]) | difference(groups.cluster_dead | default([])) }}"
cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"
