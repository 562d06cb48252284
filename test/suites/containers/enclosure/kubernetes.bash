# Starts Kubernetes on one machine, without DNS. init reads this file. Load images with: ctr -n k8s.io images import FILE.
# No flag asks for a negative OOM score or a higher limit, because root may lack CAP_SYS_RESOURCE.
ip link add cni0 address 02:00:0a:58:00:01 type bridge
ip address add 10.88.0.1/24 dev cni0
ip link set cni0 up
ip route add 10.96.0.0/24 dev cni0

mkdir -p /etc/cni/net.d /etc/containerd ~/.kube
cat >/etc/cni/net.d/bridge.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "routes": [{"dst": "10.96.0.0/24"}]}}]}
EOF
cat >/etc/containerd/config.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
restrict_oom_score_adj = true
disable_apparmor = true
sandbox_image = "localhost/pause:test"
cni.bin_dir = "/usr/lib/cni"
EOF
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
openssl genrsa -out accounts.key 2048 2>/dev/null
cat >~/.kube/config <<EOF
apiVersion: v1
kind: Config
current-context: enclosure
clusters: [{name: enclosure, cluster: {server: "https://10.88.0.1:6443", certificate-authority: $PWD/certs/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: enclosure, context: {cluster: enclosure, user: admin}}]
EOF
cat >kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
makeIPTablesUtilChains: false
failSwapOn: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
resolvConf: ""
featureGates: {KubeletCrashLoopBackOffMax: true}
crashLoopBackOff: {maxContainerRestartPeriod: ${CHAOSCTL_E2E_BACKOFF:-1s}}
EOF

daemon containerd
daemon etcd --data-dir /dev/shm/etcd --listen-client-urls http://127.0.0.1:12379 --advertise-client-urls http://127.0.0.1:12379 \
	--listen-peer-urls http://127.0.0.1:12380
daemon kube-apiserver --etcd-servers=http://127.0.0.1:12379 --cert-dir=certs --advertise-address=10.88.0.1 \
	--service-cluster-ip-range=10.96.0.0/24 --token-auth-file=tokens.csv --authorization-mode=RBAC --allow-privileged \
	--service-account-{key,signing-key}-file=accounts.key --service-account-issuer=https://localhost --kubelet-preferred-address-types=InternalIP

tar -cf layer.tar -C /usr/bin busybox tini-static
cat >config.json <<EOF
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": ["/tini-static", "/busybox", "sleep", "999999"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d ' ' -f 1)"]}}
EOF
echo '[{"Config": "config.json", "RepoTags": ["localhost/pause:test"], "Layers": ["layer.tar"]}]' >manifest.json
tar -cf pause.tar manifest.json config.json layer.tar
await ctr -n k8s.io images import pause.tar

await curl --silent --fail --cacert certs/apiserver.crt https://10.88.0.1:6443/readyz
login=--kubeconfig=$HOME/.kube/config
daemon kubelet "$login" --config=kubelet.yaml --node-ip=10.88.0.1 --volume-plugin-dir="$PWD/plugins"
daemon kube-scheduler "$login" --leader-elect=false --secure-port=0
daemon kube-controller-manager "$login" --leader-elect=false --secure-port=0 --service-account-private-key-file=accounts.key \
	--root-ca-file=certs/apiserver.crt --flex-volume-plugin-dir="$PWD/plugins"
daemon kube-proxy "$login" --conntrack-max-per-core=0 --conntrack-tcp-timeout-{established,close-wait}=0 --oom-score-adj=0
await kubectl wait --for=condition=Ready node/machine
await kubectl get serviceaccount default
