# The rights in the namespace of the service: kubectl apply --namespace NAME -f target.yaml. Replace the subject by your user or group.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: chaosctl-target}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [delete]} # only for delete_pod
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: chaosctl-target}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: chaosctl-target}
subjects: [{kind: ServiceAccount, name: chaosctl, namespace: chaosctl}]
