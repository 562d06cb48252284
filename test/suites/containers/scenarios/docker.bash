# The services and scenarios for Docker. run reads this file.
docker load --quiet <store.tar
cat >compose.yaml <<EOF
name: shop
services:
  etcd-0: {image: localhost/store:test, command: member etcd-0 etcd-0 etcd-1 etcd-2, restart: always, ports: ["127.0.0.1:2379:2379"]}
  etcd-1: {image: localhost/store:test, command: member etcd-1 etcd-0 etcd-1 etcd-2}
  etcd-2: {image: localhost/store:test, command: member etcd-2 etcd-0 etcd-1 etcd-2, restart: unless-stopped}
  bystander: {image: localhost/store:test, command: httpd -f -p 2380}
EOF
docker compose --progress quiet up --detach
describe etcd 'compose: {project: shop, services: [etcd-0, etcd-1, etcd-2]}'

address_of() { docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"; }
bystander_address() { address_of shop-bystander-1; }
has_no_agent() { true; }

start_store() {
	docker run --detach --name "$1" "${@:2}" localhost/store:test member "$1-0" >/dev/null
	describe "$1" "nodes: [{container: $1}]"
}

engine_guards() {
	describe missing 'nodes: [{container: missing}]'
	expect 4 'No such container' run --yes --system missing.yaml
	docker pause shop-etcd-2-1 >/dev/null
	expect 4 'container shop-etcd-2-1 is paused' inject --yes --system etcd.yaml 'kill(node=0)' --for 1s
	docker unpause shop-etcd-2-1 >/dev/null
	start_store fleeting --rm
	await docker exec fleeting busybox wget -q -O - http://127.0.0.1:2379/health
	expect 4 'started with --rm' run --yes --system fleeting.yaml --fault kill
	docker kill fleeting >/dev/null
}

scenario_moves() {
	local before
	before=$(address_of shop-etcd-1-1)
	# Another container takes the address while the node is down.
	(docker wait shop-etcd-1-1 && docker run --detach --network shop_default localhost/store:test httpd -f) >/dev/null &
	passes etcd 1 'partition(nodes=1,for=9s) and after 500ms kill(node=1,down=4s)'
	[ "$(address_of shop-etcd-1-1)" != "$before" ] || fail "the node has kept its address"

	for i in 0 1 2; do
		docker run --detach --name host-$i --network host --env BIND=127.0.1.1$i localhost/store:test member host-$i 127.0.1.1{0,1,2} >/dev/null
	done
	describe host 'nodes: [{container: host-0}, {container: host-1}, {container: host-2}]'
	await is_healthy host
	passes host 1 'partition(for=2s)'
	expect 0 etcdserver inject --yes --system host.yaml 'partition(nodes=1)' -- curl -fsS -m 5 http://127.0.1.11:2380/version
	docker rm --force host-{0,1,2} >/dev/null
}

start_wrapped() {
	docker run --detach --name wrapped localhost/store:test sh -c 'member wrapped-0; exit' >/dev/null
	describe wrapped 'nodes: [{container: wrapped}]'
}

engine_signals() { expect 0 'kill was held' inject --yes --system etcd.yaml 'kill(node=0)' --for 1s; }
