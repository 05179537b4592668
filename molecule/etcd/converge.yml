---
- name: Run etcd
  hosts: etcd
  gather_facts: false
  roles:
    - role: kubeadm.ha.etcd
      etcd_authority: etcd1
      etcd_local: "{{ lab_etcd }}"
      etcd_initial_cluster: etcd1=https://10.210.0.41:2380,etcd2=https://10.210.0.42:2380,etcd3=https://10.210.0.43:2380
      etcd_hosts:
        etcd1: {node_name: etcd1, address: 10.210.0.41}
        etcd2: {node_name: etcd2, address: 10.210.0.42}
        etcd3: {node_name: etcd3, address: 10.210.0.43}
