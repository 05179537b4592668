---
- name: Change the image of a running kube-vip, one host at a time
  kubeadm.ha.kube_vip_upgrade:
    image: "{{ virtual_ip_image }}"
  register: __virtual_ip_running

- name: Create the static pod of kube-vip
  kubeadm.ha.service_config:
    name: kubelet.service
    files:
      - path: /etc/kubernetes/manifests/kube-vip.yaml
        content: "{{ __virtual_ip_pod }}"
        mode: '0600'
        watched: true
        keep_additions: true
