---
# The rehearsal has named the images. kubeadm would stop at a host that cannot pull one.
- name: Pull the images that kubeadm needs
  kubeadm.ha.internal.upgrade_settings:
    step: require
    images: "{{ __kubernetes_packages_rehearsed.images }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  when: inventory_hostname in upgrade_made.pulls

- name: Try the Corefile in a pod of the new CoreDNS
  kubeadm.ha.internal.upgrade_settings:
    step: coredns
    images: "{{ __kubernetes_packages_rehearsed.images }}"
  run_once: true
  when: __upgrade_verdict.ignored is truthy
