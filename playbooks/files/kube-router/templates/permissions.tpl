# The first three objects stay after an uninstallation. A pod that ends needs them to learn of it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kube-router-policies
  annotations: {helm.sh/resource-policy: keep}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kube-router-policies
  annotations: {helm.sh/resource-policy: keep}
rules:
  - {apiGroups: [apps], resources: [daemonsets], resourceNames: [kube-router-policies], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kube-router-policies
  annotations: {helm.sh/resource-policy: keep}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kube-router-policies}
subjects:
  - {kind: ServiceAccount, name: kube-router-policies, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kube-router-policies
rules:
  - {apiGroups: [""], resources: [namespaces, nodes, pods, services], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kube-router-policies
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kube-router-policies}
subjects:
  - {kind: ServiceAccount, name: kube-router-policies, namespace: {{ quote .Release.Namespace }}}
