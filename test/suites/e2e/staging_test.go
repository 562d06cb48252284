//go:build e2e

package e2e_test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// hostKind is a way in which operators run a service.
type hostKind string

const (
	plainHost   hostKind = "plain"
	nftRules    hostKind = "nft"
	supervised  hostKind = "supervisor"
	systemdUnit hostKind = "unit"
	twoNetworks hostKind = "networks"
)

// staging is the example store on three SSH hosts. It runs as nobody, with the umask 077, in a control group of its own.
type staging struct {
	*owner

	bed    *sshhosts.Bed
	group  string // holds the control groups of all hosts
	before []string
}

const (
	asNobody = "setpriv --reuid 65534 --regid 65534 --clear-groups "
	// nftRule is one that iptables can neither list nor search past.
	nftRule = "ct state established,related accept"

	stagingDescription = `write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
delete: {request: "DELETE /keys/{{.Key}}"}
node: {ready_timeout: 1m}
attach:
  nodes: [{host: a, address: "198.19.0.1:8080"}, {host: b, address: "198.19.0.2:8080"}, {host: c, address: "198.19.0.3:8080"}]
  dir: /run/kv
  health: GET /health
`
	byPIDFile = "  pid_file: pid\n  start: sh start.sh\n"

	// startSystemd runs a manager for a user, which leaves the settings of the machine alone.
	startSystemd = `mkdir -p /run/systemd/system /run/manager /run/units /run/none; mount -t tmpfs none /usr/local/bin; cd /run/units
printf '#!/bin/sh\nXDG_RUNTIME_DIR=/run/manager exec /usr/bin/systemctl --user "$@"\n' >/usr/local/bin/systemctl
echo '#!/bin/sh' >/usr/local/bin/journalctl; chmod +x /usr/local/bin/*
echo '[Unit]' >basic.target; printf '[Unit]\nWants=front.service\n' >default.target
unit() { printf '[Unit]\n%s\n[Service]\nExecStart=%s\nRestart=always\nStandardOutput=null\nUMask=077\n' "$2" "$3" >$1.service; }
unit kv StartLimitIntervalSec=0 '` + asNobody + `sh /run/kv/serve.sh'; unit shop Requires=kv.service 'sleep 9001'; unit front Requires=shop.service 'sleep 9002'
unit idle Requires=kv.service 'sleep 9003'
setsid -f env -i PATH=/usr/bin HOME=/run XDG_RUNTIME_DIR=/run/manager SYSTEMD_UNIT_PATH=/run/units SYSTEMD_GENERATOR_PATH=/run/none \
	SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/run/none unshare --cgroup --mount sh -c \
	'mount -t tmpfs none /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup && exec /lib/systemd/systemd --user' >/run/manager.log 2>&1`
)

// newControlGroup returns a group that is removed after the hosts have ended.
func newControlGroup(t *testing.T) string {
	t.Helper()
	folder, err := exec.CommandContext(t.Context(), "sh", "-c", `mktemp -d "$(findmnt -nft cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/staging-XXXXXX"`).Output()
	group := strings.TrimSpace(string(folder))
	if err = cmp.Or(err, os.Chmod(group, 0o755)); err != nil {
		t.Fatal("create a control group: ", err)
	}
	t.Cleanup(func() {
		sshhosts.Await(t, time.Minute, func() error { return exec.Command("find", group, "-depth", "-type", "d", "-delete").Run() })
	})
	return group
}

// newStaging starts the service. The lines run in serve.sh, before the store.
func newStaging(t *testing.T, kind hostKind, lines ...string) *staging {
	t.Helper()
	s := &staging{owner: &owner{workspace: newWorkspace(t, currentUser()), t: t}, group: newControlGroup(t), bed: sshhosts.New(t, 3)}
	s.from, s.hosts, s.flags = s.bed.Client, s.bed.Hosts, []string{"--system", "kv.yaml", "--ssh-config", s.bed.Config, "--yes"}
	network, start, launch, control := "198.19.0.", "setsid -f sh serve.sh", "umask 077; "+asNobody+"sh start.sh", byPIDFile
	switch kind {
	case supervised:
		start = `setsid -f sh -c "while :; do sh serve.sh; sleep 1; done"`
	case systemdUnit:
		launch, control = startSystemd, "  unit: kv\n"
	case twoNetworks:
		network = "198.18.0."
	case nftRules:
		launch = "for table in filter mangle; do for hook in INPUT OUTPUT; do iptables -t $table -A $hook -p tcp -j ACCEPT; " +
			"nft insert rule ip $table $hook " + nftRule + "; done; done; " + launch
	}
	s.describe(control)
	for i, h := range s.hosts {
		s.members = append(s.members, h.Address+":8080")
		serve := fmt.Sprintf("cd /run/kv; echo $$ >pid\n%s\nexec %s example-store 0.0.0.0:8080 data %s%d:8080,%[3]s%[5]d:8080",
			strings.Join(lines, "\n"), program("chaosctl"), network, (i+1)%3+1, (i+2)%3+1)
		h.Run(fmt.Sprintf("set -e; ip addr replace %s%d/24 brd + dev eth0; mkdir -p /run/kv/data %s; echo $$ >%[3]s/cgroup.procs; cd /run/kv\n"+
			"cat >serve.sh <<'END'\n%s\nEND\necho '%s </dev/null >>log 2>&1' >start.sh; chown -R 65534 .; %s",
			network, i+1, filepath.Join(s.group, h.Name), serve, start, launch))
	}
	s.awaitHealthy()
	sshhosts.Await(t, time.Minute, func() error {
		_, err := s.send(0, http.MethodPut, "/keys/precious", "of the owner")
		return err
	})
	sshhosts.Await(t, time.Minute, func() error {
		s.before = []string{s.state(0), s.state(1), s.state(2)}
		if all := strings.Join(s.before, "\n"); strings.Count(all, "precious") != 3 || kind == systemdUnit && strings.Count(all, "sleep 900") != 6 {
			return fmt.Errorf("the service is incomplete: %s", all)
		}
		return nil
	})
	return s
}

func (s *staging) describe(control string) {
	if err := os.WriteFile(filepath.Join(s.dir, "kv.yaml"), []byte(stagingDescription+control), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// state describes the rules, journals, processes, units and files of a host, and the keys of its node.
func (s *staging) state(node int) string {
	keys, err := s.send(node, http.MethodGet, "/keys", "")
	return fmt.Sprintf("%s %v\n", keys, err) + s.hosts[node].Run(`exec 2>/dev/null; ls /var/lib/chaosctl-host/sessions
		nft --stateless list ruleset | grep -vE '^(table|\s*(chain (INPUT|OUTPUT|FORWARD)|type|}|$))'; find /run/kv ! -uid 65534
		for pid in $(pgrep -f '^([^ ]*/chaosctl|sleep 900|sh -c while.*serve)'); do
			echo $(ps -o cmd= $pid; grep -E '^(Uid|Gid|Groups|Umask|State.*stopped)' /proc/$pid/status; grep ^0: /proc/$pid/cgroup)
		done | sort; [ ! -e /run/manager ] || /usr/local/bin/systemctl is-active kv shop front idle; true`)
}

func (s *staging) wantAsBefore() {
	s.t.Helper()
	for node, want := range s.before {
		sshhosts.Await(s.t, 2*time.Minute, func() error {
			if s.hosts[node].HasSession() {
				return fmt.Errorf("host %d still has a journal", node)
			}
			if got := s.state(node); got != want {
				return fmt.Errorf("host %d has\n%s\nbut had\n%s", node, got, want)
			}
			return nil
		})
	}
}

// hold injects a fault, and returns once it is active. It lasts until release.
func (s *staging) hold(args ...string) *attached {
	s.t.Helper()
	s.from.Run("cd " + s.dir + " && rm -f held released")
	held := s.begin("inject", append(args, "--", "sh", "-c", "exec >/dev/null 2>&1; touch held; while [ -e held -a ! -e released ]; do sleep .05; done")...)
	s.t.Cleanup(func() {
		if _, _ = held.cmd.Process.Kill(), held.cmd.Wait(); s.t.Failed() {
			s.t.Logf("inject %v: %s", args, &held.stderr)
		}
	})
	sshhosts.Await(s.t, time.Minute, func() error {
		_, err := os.Stat(filepath.Join(s.dir, "held"))
		return err
	})
	return held
}

func (s *staging) release() { s.from.Run("touch " + s.dir + "/released") }

func (s *staging) heal() *attached {
	healer := *s.owner
	healer.flags = []string{"--hosts", s.bed.Names(), "--ssh-config", s.bed.Config}
	return healer.begin("heal")
}

// TestAccidents draws a fault, a kind of host and an accident. CHAOSCTL_E2E_ACCIDENTS is the number of trials.
func TestAccidents(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	kinds := []hostKind{plainHost, nftRules, supervised, systemdUnit, twoNetworks}
	accidents := []string{"killed chaosctl", "killed agent", "Ctrl-Z", "cut connection", "firewall reload", "exit"}
	faults := []string{
		"kill(node=1)", "stop(node=1)", "pause(node=1)", "partition(nodes=1)", "flapping(nodes=1)", "latency(nodes=all,delay=5ms)",
		"partition(nodes=0) and kill(node=1)", "packet_loss(nodes=all) and pause(node=1)",
	}
	random := rand.New(rand.NewPCG(uint64(countFromEnv(t, "CHAOSCTL_E2E_SEED", 1)), 0))
	kindOrder, accidentOrder := random.Perm(len(kinds)), random.Perm(len(accidents)) // six trials have each, and thirty have each pair
	for trial := range countFromEnv(t, "CHAOSCTL_E2E_ACCIDENTS", 10) {
		kind, accident := kinds[kindOrder[trial%len(kinds)]], accidents[accidentOrder[trial%len(accidents)]]
		fault, node := faults[random.IntN(len(faults))], min(1, random.IntN(3))
		t.Run(fmt.Sprintf("%d %s %s %s at %d", trial, kind, fault, accident, node), func(t *testing.T) {
			t.Parallel()
			newStaging(t, kind).suffer(fault, accident, node)
		})
	}
}

func (s *staging) suffer(fault, accident string, node int) {
	h, limit := s.hosts[node], "1h"
	if accident == "Ctrl-Z" {
		limit = "1s"
	}
	h.Run("(echo flush ruleset; nft list ruleset) >/run/saved.nft")
	held := s.hold("--for", limit, fault)
	switch accident {
	case "killed chaosctl":
		held.signal("KILL")
	case "killed agent":
		h.Run("kill -KILL " + strings.Join(h.PIDs("^[^ ]*/chaosctl agent"), " "))
	case "Ctrl-Z":
		held.signal("STOP")
	case "cut connection":
		reconnect := h.Disconnect()
		sshhosts.Await(s.t, 2*time.Minute, func() error {
			if h.HasSession() {
				return errors.New("the host has not healed")
			}
			return nil
		})
		reconnect()
	case "firewall reload":
		h.Run("nft -f /run/saved.nft")
		s.release()
	case "exit":
		h.Run("kill -KILL $(cat /run/kv/pid); true") // the fault may have ended it
		s.release()
	}
	s.wantAsBefore()
}
