---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/local_proxy.py.
argument_specs:
  main:
    short_description: Run a proxy to the API servers on a node
    description:
      - Runs HAProxy on a loopback address, with its own unit and file. Its servers follow the cluster.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      local_proxy_state:
        description: V(absent) removes what the role has added, except the package.
        type: str
        choices:
          - present
          - absent
        default: present
      local_proxy_servers:
        description: IP addresses of control planes, which do not have to answer yet. A new proxy needs at least
          one. The role adds them to those that the node knows.
        type: list
        elements: str
        default: []
      local_proxy_endpoints:
        description:
          - Where to listen, each a loopback address with a port. A change closes all connections once.
          - Defaults to the control plane endpoint if C(cluster_load_balancer) is V(local), or else V(127.0.0.1:7445).
        type: list
        elements: str
      local_proxy_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which
          takes longer.
        type: str
        default: auto
      local_proxy_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - haproxy
  cluster:
    short_description: Let the proxies read the control planes
    description:
      - Lets kubelets read the Node objects. Run it once, on a control plane of the running cluster.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      local_proxy_state:
        description: V(absent) removes what the role has added, except the package.
        type: str
        choices:
          - present
          - absent
        default: present
