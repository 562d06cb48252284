//go:build integration

package commands

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/reports"
)

// connect returns a command that fails unless it reaches an address, which is in the syntax of Python.
func connect(family, address string) string {
	return "python3 -Sc " + reports.ShellQuote(fmt.Sprintf("from socket import *; s=socket(%s); s.connect(%s); s.recv(1)", family, address))
}

func connectToPort(port int) string { return connect("AF_INET", fmt.Sprintf(`("127.0.0.1",%d)`, port)) }

func portOf(address net.Addr) int { return address.(*net.TCPAddr).Port }

func wantNone(t *testing.T, connections *atomic.Int32) {
	t.Helper()
	if got := connections.Load(); got != 0 {
		t.Errorf("the servers of the host got %d connections", got)
	}
}

func TestCommandReachesNoServer(t *testing.T) {
	inBothPlaces(t, "ln -s ../other/socket link", func(h home, flag string) {
		var connections atomic.Int32
		path := filepath.Join(h.dir, "other", "socket")
		decoy(h.T, "unix", path, &connections)
		decoy(h.T, "unix", "@"+h.dir, &connections)
		port := portOf(decoy(h.T, "tcp", "127.0.0.1:0", &connections))
		udp, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			h.Fatal(err)
		}
		defer udp.Close()
		script := fmt.Sprintf(`import os
from socket import *
tcp, udp = ('127.0.0.1', %d), ('127.0.0.1', %d)
for attempt in (
	lambda: socket().connect(tcp), lambda: socket().connect(('0.0.0.0', tcp[1])), lambda: socket().sendto(b'x', MSG_FASTOPEN, tcp),
	lambda: socket(AF_INET6).connect(('::ffff:127.0.0.1', tcp[1])), lambda: socket(2, 2).connect(udp),
	lambda: socket(2, 2).sendto(b'x', udp), lambda: socket(2, 2).sendmsg([b'x'], [], 0, udp),
	*(lambda p=p: socket(AF_UNIX).connect(p) for p in (%q, '../other/socket', 'link', '\0' + %q)),
):
	try: attempt()
	except OSError: continue
	exit(9)
os.system(%q)`, port, udp.LocalAddr().(*net.UDPAddr).Port, path, h.dir, careful)
		h.sweep(pass, flag+"--fault kill --point 2"+python(script), "the next run must work", "--system",
			fmt.Sprintf("refused its connections to 127.0.0.1:%d, %v, %s, @%s", port, udp.LocalAddr(), path, h.dir), fmt.Sprint("--allow 127.0.0.1:", port))
		wantNone(h.T, &connections)
		udp.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		if _, err := udp.Read(make([]byte, 1)); err == nil {
			h.Error("a datagram has left the run")
		}
	})
}

func TestRefusalIsNoFailure(t *testing.T) {
	var connections atomic.Int32
	server := decoy(t, "tcp", "127.0.0.1:0", &connections)
	t.Cleanup(func() { wantNone(t, &connections) })
	ask := connectToPort(portOf(server))
	const careless = "echo new >settings"
	for _, c := range []struct {
		name, arguments string
		status          int
	}{
		{"the command needs it after a change", sh(ask + " >settings"), inconclusive},
		{"the check needs it", "--check " + reports.ShellQuote(ask) + sh(careful), inconclusive},
		{"only the next run needs it", sh("if [ -e tmp ]; then " + ask + " || exit; fi; " + careful), inconclusive},
		{"only the check of a fault needs it", "--check " + reports.ShellQuote("[ ! -e tmp ] || "+ask) + sh(careful), inconclusive},
		{"a careless command ignores it", "--fail-fast" + sh(ask+"; "+careless), fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			newHome(t, false, "").sweep(c.status, "--fault kill "+c.arguments, "refused its connections to "+server.String())
		})
	}
}

func TestAllowedServerIsReachedAndGetsNoReruns(t *testing.T) {
	for _, kind := range []string{"socket", "127.0.0.1", "localhost", "*"} {
		t.Run(kind, func(t *testing.T) {
			h := newHome(t, false, "")
			var allowed, others atomic.Int32
			port := portOf(decoy(t, "tcp", "127.0.0.1:0", &allowed))
			target := fmt.Sprintf("'%s:%d'", kind, port)
			ask := connectToPort(port)
			if kind == "socket" {
				decoy(t, "unix", filepath.Join(h.dir, "work", kind), &allowed)
				target = kind
				ask = connect("AF_UNIX", `"socket"`)
			}
			decoy(t, "unix", filepath.Join(h.dir, "other", "socket"), &others)
			script := fmt.Sprintf("%s && ! %s && %s", ask, connect("AF_UNIX", `"../other/socket"`), careful)
			h.sweep(pass, "--fault kill --point 2 --allow ../other --allow "+target+sh(script), "really reach", "has reached the allowed server")
			if got := allowed.Load(); got != 3 {
				t.Errorf("got %d requests, want those of two undisturbed runs and one point", got)
			}
			wantNone(t, &others)
		})
	}
}

// ownServers fails unless it reaches its own servers of each kind. It first waits in vain for one of them.
const ownServers = `import os, tempfile
from socket import *
def reach(family, address, rename=None):
	server = socket(family); server.bind(address); address = server.getsockname()
	assert socket(family).connect_ex(address) != 0
	server.listen()
	if rename: os.rename(address, rename)
	for _ in range(2): socket(family).connect(rename or address)
folder = tempfile.mkdtemp()
reach(AF_INET, ('127.0.0.1', 0)); reach(AF_INET, ('', 0)); reach(AF_UNIX, '\0' + folder); reach(AF_UNIX, folder + '/.s.PGSQL.5432')
server, client = socket(2, 2), socket(2, 2)
server.bind(('127.0.0.1', 0)); client.sendto(b'x', server.getsockname()); server.sendto(*server.recvfrom(1)); client.recv(1)
left, right = socketpair(); left.sendmsg([b'x']); right.recv(1)
`

func TestOwnServersAreReached(t *testing.T) {
	inBothPlaces(t, "", func(h home, flag string) {
		script := ownServers + fmt.Sprintf("reach(AF_UNIX, folder + '/a', folder + '/b'); os.system('id && ' + %q)", careful)
		if output := h.sweep(pass, flag+"--fault kill"+python(script), "the next run must work"); strings.Contains(output, "chaosctl refused") {
			h.Errorf("the result names a server:\n%s", output)
		}
	})
}

func TestLookupIsRefusedByName(t *testing.T) {
	h := newHome(t, false, "echo nameserver 192.0.2.1 >../resolv.conf")
	const offline = `unshare --map-root-user --mount --net sh -c 'ip link set lo up && mount --bind ~/resolv.conf /etc/resolv.conf && exec "$@"' - `
	h.expect(inconclusive, "cd work; https_proxy=bank.test:3128 "+offline+"chaosctl crash-points --output json -- getent hosts bank.test",
		`"refused_connections": [`+"\n"+`    "bank.test"`, "--allow bank.test:PORT", "$https_proxy")
}

func TestSuiteReachesOnlyTheCluster(t *testing.T) {
	for lab, prefix := range map[string]string{"sandbox": "", "plain": withoutNamespaces} {
		t.Run(lab, func(t *testing.T) {
			h := newHome(t, false, "")
			var connections, allowed atomic.Int32
			other := filepath.Join(h.dir, "other")
			dbPort := portOf(decoy(t, "tcp", "127.0.0.1:0", &connections))
			cachePort := portOf(decoy(t, "tcp", "127.0.0.1:0", &connections))
			for _, name := range []string{".s.PGSQL.5432", "redis.sock", "mysql.sock", "docker.sock"} {
				decoy(t, "unix", filepath.Join(other, name), &connections)
			}
			decoy(t, "unix", filepath.Join(other, "agent"), &allowed)
			description := fmt.Sprintf(`roles:
  db: {system: postgres, port: %d, ready_timeout: 2m}
  cache: {system: redis, port: %d, ready_timeout: 2m}`, dbPort, cachePort)
			script := strings.Join([]string{
				"set -ex",
				psql + "-h ~/other -c 'CREATE TABLE t ()'",
				psql + "-h /var/run/postgresql -c 'TABLE t'",
				fmt.Sprintf("%s -h localhost -p %d -c 'TABLE t'", psql, dbPort),
				"redis-cli -e -s ../other/redis.sock SET key value",
				fmt.Sprintf("redis-cli -e -p %d GET key | grep value", cachePort),
				`chaosctl inject 'drop_acks(node=db, request="SELECT*")' -- sh -c "! psql -U postgres -h /tmp -c 'SELECT 1'"`,
				`chaosctl inject 'kill(node=cache)' -- sh -c 'redis-cli -s ../other/redis.sock PING 2>&1 | grep refused'`,
				connect("AF_UNIX", `"../other/docker.sock"`) + " && exit 9",
				connect("AF_UNIX", `"../other/mysql.sock"`) + " && exit 9",
				connect("AF_UNIX", `"../other/agent"`),
				"python3 -Sc " + reports.ShellQuote(ownServers+"reach(AF_UNIX, folder + '/a', folder + '/b')"),
			}, "\n")
			os.WriteFile(filepath.Join(h.dir, "work", "up.yaml"), []byte(description), 0o644)
			h.expect(pass, "cd work; "+prefix+"chaosctl up --system up.yaml --allow ../other/agent --lab "+lab+sh(script),
				"refused the connections to", fmt.Sprintf(`"%s/docker.sock"`, other), fmt.Sprintf(`"%s/mysql.sock"`, other))
			wantNone(t, &connections)
		})
	}
}

// A process can have only one filter with a listener, so the inner up cannot guard its command.
func TestSuiteIsRefusedWithoutAFilter(t *testing.T) {
	h := newHome(t, false, "echo 'roles: {cache: {system: redis, ready_timeout: 2m}}' >up.yaml")
	var connections atomic.Int32
	decoy(t, "unix", filepath.Join(h.dir, "other", "socket"), &connections)
	inner := "chaosctl up --system up.yaml --lab sandbox" + sh(connect("AF_UNIX", `"../other/socket"`))
	h.expect(refused, "cd work; chaosctl up --system up.yaml --lab plain --allow ../other/socket"+sh(inner), "another program filters",
		"accept that with --allow all")
	wantNone(t, &connections)
}

func TestSuiteCanRunWithoutTheFilter(t *testing.T) {
	h := newHome(t, false, "echo 'roles: {cache: {system: redis, ready_timeout: 2m}}' >up.yaml")
	h.expect(pass, "cd work; chaosctl up --system up.yaml --lab plain --allow all -- chaosctl crash-points --fault kill --point 2"+sh(careful))
}
