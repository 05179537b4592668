---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/virtual_ip.py.
argument_specs:
  main:
    short_description: Move a virtual IP address between load balancers with keepalived
    description:
      - Installs and configures keepalived, and replaces C(/etc/keepalived/keepalived.conf). The address moves if
        its host fails, or if HAProxy there fails or has no API server.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      virtual_ip_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which
          takes longer.
        type: str
        default: auto
      virtual_ip_packages:
        description: Packages to install. Set an empty list if another role has installed them.
        type: list
        elements: str
        default:
          - keepalived
      virtual_ip_address:
        description: The virtual IP with its prefix length on the interface, such as V(192.0.2.10/32).
        type: str
        required: true
      virtual_ip_router_id:
        description: The VRRP router ID, from 1 to 255. It must be unique in the subnet.
        type: int
        required: true
      virtual_ip_hosts:
        description: All hosts that can have the virtual IP, by inventory name. Each has its own C(address), and
          this host also has the C(interface) for the virtual IP. A single host sends its VRRP packets by multicast.
        type: dict
        required: true
      virtual_ip_password:
        description:
          - A password of at most eight characters, which VRRP sends in plain text. With a password, keepalived
            uses version 2 of VRRP, which sends only one packet each second.
          - Defaults to C(cluster_virtual_ip_password), or else none.
        type: str
        no_log: true
      virtual_ip_monitor_port:
        description:
          - The port on 127.0.0.1 where HAProxy reports whether an API server is ready.
          - Defaults to C(cluster_load_balancer_monitor_port), or else 8405.
        type: int
      virtual_ip_advert_seconds:
        description: The interval of VRRP packets, if there is no password. After three missing packets, the address
          moves. All hosts need the same value.
        type: float
        default: 0.5
      virtual_ip_image:
        description: The image of kube-vip.
        type: str
        default: ghcr.io/kube-vip/kube-vip:v1.2.3
      virtual_ip_port:
        description:
          - The port of the API at the virtual IP.
          - Defaults to C(cluster_load_balancer_port), or else the port of C(cluster_control_plane_endpoint). If
            C(cluster_load_balancer) is V(local), that of C(cluster_external_endpoint), or 6443.
        type: int
      virtual_ip_kubeconfig:
        description: The kubeconfig of kube-vip. From 1.29 on, only C(/etc/kubernetes/super-admin.conf) has permissions
          while C(kubeadm init) runs.
        type: path
        default: /etc/kubernetes/admin.conf
  kube_vip:
    short_description: Move a virtual IP address between control planes with kube-vip
    description:
      - Creates the static pod of kube-vip. The host that runs C(kubeadm init) needs it before. Other control planes
        can get it after they have joined.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      virtual_ip_address:
        description: The virtual IP with its prefix length on the interface, such as V(192.0.2.10/32).
        type: str
        required: true
      virtual_ip_hosts:
        description: All hosts that can have the virtual IP, by inventory name. Each has its own C(address), and
          this host also has the C(interface) for the virtual IP. A single host sends its VRRP packets by multicast.
        type: dict
        required: true
      virtual_ip_image:
        description: The image of kube-vip.
        type: str
        default: ghcr.io/kube-vip/kube-vip:v1.2.3
      virtual_ip_port:
        description:
          - The port of the API at the virtual IP.
          - Defaults to C(cluster_load_balancer_port), or else the port of C(cluster_control_plane_endpoint). If
            C(cluster_load_balancer) is V(local), that of C(cluster_external_endpoint), or 6443.
        type: int
      virtual_ip_kubeconfig:
        description: The kubeconfig of kube-vip. From 1.29 on, only C(/etc/kubernetes/super-admin.conf) has permissions
          while C(kubeadm init) runs.
        type: path
        default: /etc/kubernetes/admin.conf
