---
- name: Copy and pin the images that the host lacks
  kubeadm.ha.bundle_images:
    files: "{{ __site_plan.hosts[inventory_hostname].images }}"
    socket: "{{ cluster_cri_socket | default(omit, true) }}"
