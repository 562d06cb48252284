# The namespace for the pods of the agent, and the rights to start them. These pods are privileged, so the role gives root on every machine.
# The pods themselves get no token. Replace the subject by your user or group.
apiVersion: v1
kind: Namespace
metadata:
  name: chaosctl
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: chaosctl, namespace: chaosctl}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: chaosctl-agents, namespace: chaosctl}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list]}
  - {apiGroups: [""], resources: [pods/exec], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: chaosctl-agents, namespace: chaosctl}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: chaosctl-agents}
subjects: [{kind: ServiceAccount, name: chaosctl, namespace: chaosctl}]
