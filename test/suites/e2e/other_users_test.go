//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// tryEveryPort prints what root and another user reach at the ports of chaosctl's processes, which share its mark.
const tryEveryPort = `mark() { awk '/^Max file locks/ {print substr($4, 1, 10)}' /proc/$1/limits 2>/dev/null; }
ports=$(ss -Hltnp | sed -nE 's/^\S+ +\S+ +\S+ +(\S+) .*pid=([0-9]+).*/\1 \2/p' | while read -r address pid; do
	[ "$(mark $pid)" != "$(mark self)" ] || echo $address
done)
for user in 0 %d; do setpriv --reuid $user /usr/bin/python3 - $ports <who_gets_in.py; done`

func TestPlainLabKeepsOtherUsersOutOfEveryPort(t *testing.T) {
	t.Parallel()
	needRoot(t)
	for system, reached := range map[string]string{
		"servers.yaml": "['amqp', 'mongodb', 'nats', 'redis']", "etcd": "['etcd']", "nats": "['nats']", "redis": "['redis']",
	} {
		t.Run(system, func(t *testing.T) {
			if system != "servers.yaml" {
				needs.Long(t)
			}
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.writeText(t, "who_gets_in.py", string(fileContent(t, "testdata/who_gets_in.py")))
			w.writeText(t, "servers.yaml", `roles:
  cache: {system: redis, ready_timeout: 2m}
  bus: {system: nats, ready_timeout: 2m}
  db: {system: mongodb, ready_timeout: 2m}
  queue: {system: rabbitmq, ready_timeout: 3m, setup: /usr/lib/rabbitmq/bin/rabbitmqctl add_vhost shop}`)
			script := "chaosctl inject 'kill(node=0)' --for 1ms >&2 || exit; " + fmt.Sprintf(tryEveryPort, nobody)
			r := w.run(t, currentUser(), "up", "--lab", "plain", "--system", system, "--", "sh", "-c", script)
			if want := reached + "\n[]\n"; r.stdout != want {
				t.Errorf("got:\n%s%s\nwant:\n%s", r.stdout, r.stderr, want)
			}
		})
	}
}

func TestPlainLabKeepsOtherUsersOutOfTheExampleStore(t *testing.T) {
	t.Parallel()
	needRoot(t)
	w := newWorkspace(t, currentUser())
	w.writeText(t, "store.yaml", `roles:
  store: {command: "`+program("chaosctl")+` example-store {{.Address}} {{.Dir}}", setup: "sh -c 'echo {{.Address}} >{{.Folder}}/real'"}`)
	// Status 000 means that the relay has reset the connection.
	script := fmt.Sprintf(`for address in $CHAOS_ADDRESS $(cat real); do
		for user in 0 %d; do setpriv --reuid $user curl -qso /dev/null -w '%%{http_code} ' $address/health; done
	done; true`, nobody)
	r := w.run(t, currentUser(), "up", "--lab", "plain", "--system", "store.yaml", "--allow", "real", "--", "sh", "-c", script)
	if want := "200 000 200 403 "; r.stdout != want {
		t.Errorf("got %q, want %q\n%s", r.stdout, want, r.stderr)
	}
}

func TestPlainLabRefusesAnOpenPortOfAnInstalledServer(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.writeText(t, "nats.yaml", `roles: {bus: {system: nats, settings: {http_port: "{{add .Port 2}}"}}}`)
	r := w.run(t, currentUser(), "up", "--lab", "plain", "--system", "nats.yaml", "--", "true")
	r.wantStatus(t, 4)
	r.wantOneError(t, "every user of this host could connect")
}

// databasesOnHosts runs on two hosts. Its fault shows that all nodes are ready.
const databasesOnHosts = `roles:
  app: {user: plain, depends_on: [db, cache], command: "app.sh {{.Address}} {{.Roles.db.Address}} {{.Roles.cache.Host}}", files: {key: secret}}
  db: {system: postgres, ready_timeout: 2m}
  cache: {system: redis, ready_timeout: 2m}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: GET /keys
faults:
  flag: {inject: touch /run/flag, evidence: test -e /run/flag, heal: rm -f /run/flag}
`

func TestHostsKeepStrangersOut(t *testing.T) {
	t.Parallel()
	h := newHosts(t)
	h.write("app.yaml", databasesOnHosts)
	h.write("app.sh", "#!/bin/sh\nset -e; psql -c 'SELECT 1' postgres://postgres@$2; redis-cli -h $3 PING\nexec "+
		"$(dirname $0)/chaosctl example-store $1 .\n")
	h.write("chaosctl", "#!/bin/sh\nexec "+program("chaosctl")+` "$@"`)
	cmd, wait := h.start("run", "--system", filepath.Join(h.Private, "app.yaml"), "--hosts", "a,b", "--fault", "flag(for=5m)", "--cycles", "1")
	h.await("test -e /run/flag")

	a, b, stranger := h.Hosts[0], h.Hosts[1], h.Hosts[2]
	for _, address := range []string{b.Address + "/5432", a.Address + "/6379"} {
		for from, want := range map[*sshhosts.Host]bool{a: true, b: true, h.Client: true, stranger: false} {
			if got := from.Command("timeout", "3", "bash", "-c", ": </dev/tcp/"+address).Run() == nil; got != want {
				t.Errorf("host %s connects to %s: %v", from.Name, address, got)
			}
			asNobody := fmt.Sprintf("setpriv --reuid %d --regid %[1]d --clear-groups timeout 1 bash -c ': </dev/tcp/%s'; echo $?", nobody, address)
			if status := from.Run(asNobody); status != "124" {
				t.Errorf("another user of host %s tries %s with the exit status %s, want a timeout", from.Name, address, status)
			}
		}
	}
	readable := a.Run(fmt.Sprintf(`find /var/lib/chaosctl-host/sessions/*/work -name app.sh -o -name key | while read -r file; do
		setpriv --reuid %d --regid %[1]d --clear-groups test -r $file && echo open || echo closed; done | xargs`, nobody))
	if readable != "closed closed" {
		t.Errorf("to another user, the script and the file of the node are: %s", readable)
	}
	_ = cmd.Process.Kill()
	h.run("heal").wantStatus(t, 0)
	wait()
	sshhosts.Await(t, time.Minute, h.checkClean)
}
