# The services and scenarios for Kubernetes. run reads this file. chaosctl has only the rights of deploy/kubernetes.
admin() { kubectl --context enclosure "$@"; }

install -D "$(type -P chaosctl)" agent/chaosctl
image agent localhost/chaosctl-agent:1 >agent.tar
for file in store.tar agent.tar; do ctr -n k8s.io images import $file >/dev/null; done
admin apply -f "${project:?}/deploy/kubernetes" >/dev/null
kubectl config set-credentials tester --token "$(admin create token --namespace chaosctl chaosctl)" >/dev/null
kubectl config set-context tester --cluster enclosure --user tester >/dev/null
kubectl config use-context tester >/dev/null

# deploy takes a kind, a name, further keys of the spec, and a command of the shell.
deploy() {
	admin create -f - >/dev/null <<EOF
apiVersion: apps/v1
kind: $1
metadata: {name: $2}
spec: {$3, selector: {matchLabels: {app: $2}}, template: {metadata: {labels: {app: $2}}, spec: {
  enableServiceLinks: false, volumes: [{name: data, hostPath: {path: /var/lib/stores}}],
  containers: [{name: store, image: "localhost/store:test", command: [/bin/sh, -c, "$4"], env: [{name: PATH, value: /bin}],
    volumeMounts: [{name: data, mountPath: /data}]}]}}}
EOF
	describe "$2" "kubernetes: {selector: app=$2}"
}

start_store() { deploy Deployment "$1" 'replicas: 1' "exec member $1-0"; }

for i in 0 1 2; do
	admin create -f - >/dev/null <<EOF
apiVersion: v1
kind: Service
metadata: {name: etcd-$i}
spec: {clusterIP: 10.96.0.1$i, selector: {statefulset.kubernetes.io/pod-name: etcd-$i}, ports: [{port: 2380}], publishNotReadyAddresses: true}
EOF
done
deploy StatefulSet etcd 'replicas: 3, podManagementPolicy: Parallel' "exec member \$HOSTNAME 10.96.0.10 10.96.0.11 10.96.0.12"
admin run bystander --image localhost/store:test --command -- /bin/httpd -f -p 2380 >/dev/null
await admin wait --for=condition=Ready pod/{bystander,etcd-{0,1,2}}

address_of() { admin get pod "$1" -o 'jsonpath={.status.podIP}'; }
bystander_address() { address_of bystander; }
has_no_agent() { [ "$(admin get pods,jobs --namespace chaosctl 2>&1)" = 'No resources found in chaosctl namespace.' ]; }

engine_guards() {
	describe other 'kubernetes: {selector: app=etcd, agent_namespace: default}'
	expect 4 'lack the right to create jobs .* create pods/exec in the namespace default' run --yes --system other.yaml
	describe other 'kubernetes: {selector: run=bystander}'
	expect 4 'no controller would replace' run --yes --system other.yaml --fault delete_pod
	describe other 'kubernetes: {selector: app=etcd, agent_image: "localhost/missing:1"}'
	expect 4 'cannot get the image' run --yes --system other.yaml
	echo >>agent/chaosctl # another build than that in the image
	PATH=$PWD/agent:$PATH passes etcd 1 'pause(for=1s)'
}

scenario_moves() {
	local before
	before=$(address_of etcd-1)
	passes etcd 2 'delete_pod(node=1)'
	[ "$(address_of etcd-1)" != "$before" ] || fail "the pod has kept its address"
	passes etcd 1 'partition(nodes=1,for=15s) and after 4s delete_pod(node=1,grace=1s,down=500ms)'
	start_store renamed
	await is_healthy renamed
	passes renamed 2 delete_pod
}

# The second kill costs 10 s of back-off and the third 20 s, which is more than each limit.
scenario_backoff() {
	start_store single
	sed -i 's/ready_timeout: 20s/ready_timeout: 8s/; s/^attach:/&\n  health_timeout: 8s/' single.yaml
	await is_healthy single
	local began=$SECONDS
	passes single 3 kill --max-recovery 8s
	((SECONDS - began >= 30)) || fail "the kubelet has not backed off"
}

start_wrapped() { deploy Deployment wrapped 'replicas: 1' 'member wrapped-0; exit'; }

engine_signals() {
	expect 0 'Kubernetes began a restart after' inject --yes --system etcd.yaml 'delete_pod(node=1)' -- \
		timeout 90 sh -c 'until pgrep -f "^etcd --name etcd-1"; do sleep 0.2; done'
}
