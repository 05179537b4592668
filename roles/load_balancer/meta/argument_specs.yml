---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/load_balancer.py.
argument_specs:
  main:
    short_description: Balance the API servers with HAProxy
    description:
      - Installs and configures HAProxy, and replaces C(/etc/haproxy/haproxy.cfg). HAProxy forwards TCP connections
        to API servers that are ready.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      load_balancer_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which
          takes longer.
        type: str
        default: auto
      load_balancer_packages:
        description: Packages to install. You can add those of other roles, which can then skip this.
        type: list
        elements: str
        default:
          - haproxy
      load_balancer_backends:
        description: Addresses of the control planes, by their names in HAProxy's log and statistics. They do not
          have to answer yet.
        type: dict
        default: {}
      load_balancer_backend_port:
        description: The port of the API servers.
        type: int
        default: 6443
      load_balancer_bind_address:
        description:
          - The address to listen on. V(*) means all IPv4 addresses, V(::) all IPv4 and IPv6 addresses.
          - Defaults to C(cluster_load_balancer_bind_address), or else V(*). If C(cluster_control_plane_endpoint),
            C(cluster_virtual_ip) or the first C(cluster_service_subnet) has IPv6, to V(::).
        type: str
      load_balancer_port:
        description:
          - The port to listen on.
          - Defaults to C(cluster_load_balancer_port), or else the port of C(cluster_control_plane_endpoint). If
            C(cluster_load_balancer) is V(local), that of C(cluster_external_endpoint), or 6443.
        type: int
      load_balancer_monitor_port:
        description:
          - A port on 127.0.0.1 where HAProxy reports by HTTP whether an API server is ready. keepalived checks
            it. 0 disables it.
          - Defaults to C(cluster_load_balancer_monitor_port) or 8405 if there is a C(cluster_virtual_ip) and C(cluster_virtual_ip_provider)
            is V(keepalived), or else 0.
        type: int
      load_balancer_transparent:
        description:
          - Whether to listen on O(load_balancer_bind_address) even if this host does not have it.
          - Defaults to V(true) if this address is C(cluster_virtual_ip), or else V(false).
        type: bool
      load_balancer_idle_timeout:
        description: The time after which HAProxy closes idle connections, with a unit, such as V(24h). Watches,
          C(kubectl exec) and C(kubectl logs -f) can be idle for a long time. After a reload, the old process also
          runs up to this time, until its connections end.
        type: str
        default: 24h
      load_balancer_max_connections:
        description: The maximum number of connections. More connections have to wait.
        type: int
        default: 8000
      load_balancer_probe:
        description:
          - A C(host:port) that must accept connections after HAProxy has started or reloaded.
          - Defaults to O(load_balancer_bind_address) and O(load_balancer_port), with V(127.0.0.1) for V(*) and
            V([::1]) for V(::). With O(load_balancer_transparent), to O(load_balancer_monitor_port) on 127.0.0.1.
        type: str
