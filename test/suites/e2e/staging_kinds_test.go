//go:build e2e

package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

func (s *staging) wantCutOff(node int) {
	s.t.Helper()
	if _, err := s.send(node, http.MethodPut, "/keys/precious", "of the owner"); err == nil {
		s.t.Errorf("node %d reaches a peer during the partition", node)
	}
}

func TestPartitionHoldsOrSaysWhere(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, nftRules) // whose rules accept all packets
	for change, want := range map[string]string{
		"iptables -t security -A OUTPUT -j ACCEPT; iptables -t security -D OUTPUT -j ACCEPT": `"effective": true`,
		"iptables -t security -I OUTPUT -j ACCEPT; iptables -t security -D OUTPUT -j ACCEPT": "host b: another program has inserted a rule",
		"iptables-save -t security >/run/saved; iptables-restore </run/saved":                "host b: another program has removed or reloaded",
		"ip addr add 198.18.0.2/24 dev eth0":                                                 "node 1 has got the address 198.18.0.2",
	} {
		held := s.hold("--output", "json", "partition(nodes=0)")
		s.wantCutOff(0)
		s.hosts[1].Run(change)
		s.release()
		held.end(0, want)
	}
	s.wantAsBefore()

	held := s.hold("partition(nodes=0)")
	s.begin("inject", "pause").end(4, "another run holds it", fmt.Sprint("process ", held.cmd.Process.Pid))
	s.hosts[1].Run("nft insert rule ip security OUTPUT " + nftRule)
	s.release()
	held.end(0, "may have leaked")
	if rules := s.hosts[1].Run("nft list ruleset"); strings.Contains(rules, "CHAOSCTL") {
		t.Errorf("a rule of nft has kept those of chaosctl:\n%s", rules)
	}
}

func TestPartitionFollowsNAT(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, twoNetworks)
	s.hosts[0].Run("iptables -t nat -A OUTPUT -d 198.18.0.3 -j DNAT --to-destination 198.19.0.3")
	s.hosts[0].Run("iptables -t nat -A POSTROUTING -d 198.19.0.3 -j MASQUERADE")
	s.hosts[2].Run("ip addr del 198.18.0.3/24 dev eth0")
	sshhosts.Await(t, time.Minute, func() error {
		return s.hosts[0].Command("curl", "-f", "-m", "5", "--noproxy", "*", "198.18.0.3:8080/health").Run()
	})
	held := s.hold("--output", "json", "partition(nodes=0)")
	s.wantCutOff(0)
	s.wantCutOff(0) // the first may have used a connection from before the rule
	s.release()
	held.end(0, `"effective": true`)
}

func TestHostThatCannotHealIsRefused(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, plainHost)
	s.hosts[2].Run(`mount -t tmpfs none /usr/local/bin; cd /usr/local/bin; ln -s /bin/false nft; ln -s /bin/false iptables`)
	s.begin("inject", "--for", "1s", "partition(nodes=0)").end(4, "host c", "could not be removed")
	if rules := s.hosts[2].Run("rm /usr/local/bin/*; iptables-save"); strings.Contains(rules, "NFQUEUE") {
		t.Errorf("the host has got a fault:\n%s", rules)
	}
	s.heal().end(0)
	s.wantAsBefore()
}

func TestSupervisorRestartsNode(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, supervised)
	held := s.hold("--output", "json", "partition(nodes=0)")
	s.hosts[0].Run("pid=$(cat /run/kv/pid); kill -KILL $pid; while kill -0 $pid; do sleep .02; done")
	s.awaitHealthy()
	s.wantCutOff(0)
	s.release()
	held.end(0, `"effective": true`, `"supervisor_restarts": 1`)

	_ = s.begin("inject", "--for", "1ms", "kill(node=1)").cmd.Wait() // either may be first, but only one may start the node
	s.wantAsBefore()
	s.begin("inject", "--for", "5s", "kill(node=1)").end(3, "a supervisor has restarted node 1")
	run := s.begin("run", "--cycles", "1", "--id", "one", "--fault", "kill(node=1,down=5s)", "--guarantees", "converges")
	run.end(0, "PASS")
	s.flags = nil
	s.begin("show", "runs/one", "--cycle", "1", "--node", "1").end(0, "node1 was restarted by a supervisor")
	s.wantAsBefore()
}

func TestHealUntilTheNodeIsReady(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, plainHost, "[ ! -e /run/broken ] || { sleep 1; exit 1; }")
	s.hosts[1].Run("touch /run/broken")
	s.begin("inject", "--for", "1ms", "kill(node=1)").end(5, "chaosctl heal")
	s.heal().end(5, "start node1")
	s.hosts[1].Run("rm /run/broken")
	s.heal().end(0, "start node1")
	if err := s.health(1); err != nil {
		t.Errorf("the host is clean, but: %v", err)
	}
	s.wantAsBefore()
}

func TestNextRunHealsWhatAnEarlierOneHasLeft(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, plainHost, "[ ! -e /run/broken ] || { sleep 1; exit 1; }")
	s.hosts[1].Run("touch /run/broken")
	s.begin("inject", "--for", "1ms", "kill(node=1)").end(5, "chaosctl heal")
	await(t, "the guardian gives up", func() bool { return len(s.hosts[1].PIDs("guardian")) == 0 })
	s.begin("inject", "--for", "1ms", "kill(node=0)").end(4, "a fault of an earlier run is not healed")
	s.hosts[1].Run("rm /run/broken")
	s.begin("inject", "--dry-run", "kill(node=0)").end(4, "E_UNHEALTHY")
	s.begin("inject", "--for", "1ms", "kill(node=0)").end(0)
	s.wantAsBefore()
}

func TestOnlyTheNodeIsSignalled(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, plainHost)
	h := s.hosts[1]
	const watch = `setsid sh -c 'while sleep 1; do : example-store; done' >/dev/null 2>&1 & echo $!`
	watchers := h.Run(watch)
	h.Run("echo " + watchers + " >/run/kv/pid")
	s.begin("inject", "--for", "1ms", "kill(node=1)").end(4, "another process serves port 8080")

	for _, start := range []string{"sh start.sh", asNobody + "sh start.sh"} {
		s.describe("  pids: pgrep -f example-store\n  start: " + start + "\n")
		held := s.hold("kill(node=1)")
		watchers += " " + h.Run(watch)
		s.release()
		held.end(0)
		s.wantAsBefore()
	}
	h.Run("for pid in " + watchers + "; do grep -q example-store /proc/$pid/cmdline || exit; done")
}

func TestAgentKeepsTheDeadline(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := newStaging(t, systemdUnit)
	held := s.hold("--for", "2s", "--lease", "1h", "kill(node=1)")
	child := s.from.Run(fmt.Sprintf("pgrep --parent %d --full hold-fault; true", held.cmd.Process.Pid))
	s.from.Run(fmt.Sprintf("kill -STOP %d %s; true", held.cmd.Process.Pid, child))
	defer s.from.Run("kill -CONT " + child + "; true")
	s.wantAsBefore()
}

// gossip broadcasts, each time from a new socket.
const gossip = `/usr/bin/python3 -c '
from socket import *; import time
listener = socket(AF_INET, SOCK_DGRAM); listener.bind(("", 9999)); open("bound", "w")
while not time.sleep(.02):
    with socket(AF_INET, SOCK_DGRAM) as s: s.setsockopt(SOL_SOCKET, SO_BROADCAST, 1); s.sendto(b"x", ("198.19.0.255", 9999))
' & until [ -e bound ]; do sleep .02; done`

func TestPartitionCutsBroadcastsOfAttachedNodes(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	newStaging(t, twoNetworks, gossip).begin("inject", "--for", "2s", "partition(nodes=0,port=9999)").end(0)
}

// Each partition has an effect only if it covers the one way on which its port is used.
func TestPartitionOnHostsCoversAllAddresses(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	bed := sshhosts.New(t, 3)
	o := &owner{workspace: newWorkspace(t, currentUser()), t: t, from: bed.Client}
	for i, h := range bed.Hosts {
		h.Run(fmt.Sprintf("ip addr add 198.18.0.%d/24 dev eth0; iptables -A INPUT -j ACCEPT; nft insert rule ip filter INPUT %s", i+1, nftRule))
	}
	operations, _, _ := strings.Cut(stagingDescription, "node:")
	for name, text := range map[string]string{
		"serve.sh": "cd $1; " + gossip + "\nexec " + program("chaosctl") + " example-store 0.0.0.0:8080 . $(echo $2 | sed s/198.19/198.18/g)",
		"kv.yaml":  operations + "node: {command: 'sh serve.sh {{.Dir}} {{.Peers}}', port: 8080, ready_timeout: 1m}\nguarantees: {converges: true}\n",
	} {
		if err := os.WriteFile(filepath.Join(o.dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	o.begin("run", "--system", "kv.yaml", "--hosts", bed.Names(), "--ssh-config", bed.Config, "--cycles", "1",
		"--fault", "partition(nodes=0,for=2s,port=8080)", "--fault", "partition(nodes=0,for=2s,port=9999)").end(0, "PASS")
	for _, h := range bed.Hosts {
		if rules := h.Run("nft list ruleset"); strings.Contains(rules, "CHAOSCTL") {
			t.Errorf("host %s keeps rules:\n%s", h.Name, rules)
		}
	}
}
