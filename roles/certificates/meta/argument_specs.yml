---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/certificates.py.
argument_specs:
  main:
    short_description: List certificates with their expiry dates, and plan their renewal
    description:
      - Prints every certificate on the hosts of the play, soonest expiry first, and how those that expire soon
        are renewed.
      - Changes nothing. The result is in C(certificates_made).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      certificates_days:
        description: Certificates are renewed if they expire within this many days, at most 360.
        type: int
        default: 30
      certificates_renew:
        description: Put the hosts into the groups of the plays that renew their certificates. If a host does not
          answer, the role fails.
        type: bool
        default: false
      certificates_renewed:
        description: Fail if certificates are left that should have been renewed.
        type: bool
        default: false
      certificates_rotate_ca:
        description: The ID of the cluster's CA. With it, the role puts the hosts into the groups for the next stage
          of the CA's replacement.
        type: str
        default: ''
      certificates_rotated:
        description: The stage that this run has done. The role fails if it is unfinished.
        type: int
        default: 0
      certificates_kubeconfig:
        description:
          - The administrator's kubeconfig on the controller.
          - Defaults to C(cluster_kubeconfig_path), or if that is not set, to C(kubeconfig) beside the inventory.
        type: path
      certificates_endpoint:
        description:
          - The control plane endpoint.
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      certificates_cluster_name:
        description:
          - The name of the cluster in kubeconfigs.
          - Defaults to C(cluster_name), or if that is not set, to V(kubernetes).
        type: str
      certificates_users:
        description:
          - Users with a kubeconfig.
          - Defaults to C(cluster_users), or if that is not set, to none.
        type: list
        elements: dict
  kubeconfigs:
    short_description: Renew the kubeconfigs on the controller
    description:
      - Run this on a control plane. Does nothing if there is no kubeconfig at O(certificates_kubeconfig).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      certificates_days:
        description: Certificates are renewed if they expire within this many days, at most 360.
        type: int
        default: 30
      certificates_renew:
        description: Put the hosts into the groups of the plays that renew their certificates. If a host does not
          answer, the role fails.
        type: bool
        default: false
      certificates_renewed:
        description: Fail if certificates are left that should have been renewed.
        type: bool
        default: false
      certificates_rotate_ca:
        description: The ID of the cluster's CA. With it, the role puts the hosts into the groups for the next stage
          of the CA's replacement.
        type: str
        default: ''
      certificates_rotated:
        description: The stage that this run has done. The role fails if it is unfinished.
        type: int
        default: 0
      certificates_kubeconfig:
        description:
          - The administrator's kubeconfig on the controller.
          - Defaults to C(cluster_kubeconfig_path), or if that is not set, to C(kubeconfig) beside the inventory.
        type: path
      certificates_endpoint:
        description:
          - The control plane endpoint.
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      certificates_cluster_name:
        description:
          - The name of the cluster in kubeconfigs.
          - Defaults to C(cluster_name), or if that is not set, to V(kubernetes).
        type: str
      certificates_users:
        description:
          - Users with a kubeconfig.
          - Defaults to C(cluster_users), or if that is not set, to none.
        type: list
        elements: dict
