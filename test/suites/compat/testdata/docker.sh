#!/bin/sh -e
# Takes the place of docker on a test host. The containers kv0 to kv2 are example stores, each with its own mounts, network and control
# group. The test fills in the folders.
cd @DIR@
for name; do :; done # the last argument
number=${name#kv}
id=$(echo "@DIR@ $name" | sha256sum | cut -c1-64)
group=/run/groups/$id
address() { echo "198.19.1.$(((number + $1) % 3 + 1))"; }

case $1 in
create)
	mkdir "$group" "$name"
	ip netns add "$name"
	ip link add "$name" type veth peer name eth0 netns "$name"
	ip link set "$name" master containers up
	ip netns exec "$name" sh -ec "ip link set lo up; ip addr add $(address 0)/24 dev eth0; ip link set eth0 up"
	;;
inspect) echo "[{\"Id\": \"$id\", \"Name\": \"/$name\"}]" ;;
start)
	grep -q . "$group/cgroup.procs" && exit
	# shellcheck disable=SC2016 # the inner shell expands them
	setsid -f env -i PATH="$PATH" sh -ec 'echo $$ >"$0"; exec "$@"' "$group/cgroup.procs" ip netns exec "$name" \
		@BIN@/chaosctl example-store "$(address 0):8080" "$name" "$(address 1):8080,$(address 2):8080" </dev/null >>"$name.log" 2>&1
	until grep -q . "$group/cgroup.procs"; do sleep 0.01; done
	;;
stop)
	while grep -q 'populated 1' "$group/cgroup.events"; do xargs -r kill -KILL <"$group/cgroup.procs" || true; done
	;;
rm)
	"$0" stop "$name"
	rmdir "$group"
	;;
*) exit 1 ;;
esac
