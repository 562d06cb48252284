//go:build e2e

package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// onHosts runs chaosctl on the client of a bed, in a folder that the hosts do not see.
type onHosts struct {
	*sshhosts.Bed
	t   *testing.T
	env []string
}

func newHosts(t *testing.T) onHosts { return onHosts{Bed: sshhosts.New(t, 3), t: t} }

func (h onHosts) write(name, text string) {
	h.t.Helper()
	if err := os.WriteFile(filepath.Join(h.Private, name), []byte(text), 0o700); err != nil {
		h.t.Fatal(err)
	}
}

// start begins a command. The first argument is its name, and later flags replace the defaults.
func (h onHosts) start(args ...string) (cmd *exec.Cmd, wait func() result) {
	h.t.Helper()
	for flag, value := range map[string]string{"--hosts": h.Names(), "--ssh-config": h.Config} {
		if !slices.Contains(args, flag) {
			args = append(args, flag, value)
		}
	}
	dir, err := os.MkdirTemp(h.Private, "run-")
	if err != nil {
		h.t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	cmd = h.Client.Command(program("chaosctl"), workspace{dir: dir}.seeded(h.t, patient(args))...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir}, h.env...)
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = cmd.Process.Kill() })
	return cmd, func() result {
		_ = cmd.Wait() // the status says it
		return result{workspace: workspace{dir: dir}, stdout: stdout.String(), stderr: stderr.String(), status: cmd.ProcessState.ExitCode()}
	}
}

// run runs a command to its end, and checks that it leaves the hosts clean.
func (h onHosts) run(args ...string) result {
	h.t.Helper()
	_, wait := h.start(args...)
	r := wait()
	sshhosts.Await(h.t, time.Minute, h.checkClean)
	return r
}

func (h onHosts) checkClean() (err error) {
	for _, host := range h.Hosts {
		if err = errors.Join(err, host.CheckClean()); len(host.PIDs("ai-memory|etcd|service.sh")) > 0 {
			return fmt.Errorf("host %s runs a node", host.Name)
		}
	}
	return err
}

// await waits until a script succeeds on some host, and returns that.
func (h onHosts) await(script string) (found *sshhosts.Host) {
	h.t.Helper()
	sshhosts.Await(h.t, 2*time.Minute, func() error {
		for _, found = range h.Hosts {
			if found.Command("sh", "-c", script).Run() == nil {
				return nil
			}
		}
		return fmt.Errorf("on no host: %s", script)
	})
	return found
}

// TestSystemsOnHosts runs more cycles with CHAOSCTL_HOST_CYCLES=20.
func TestSystemsOnHosts(t *testing.T) {
	t.Parallel()
	common := []string{"run", "--cycles", fmt.Sprint(countFromEnv(t, "CHAOSCTL_HOST_CYCLES", 1)), "--fault", "kill", "--fault", "partition", "--fault", "pause"}
	for name, args := range map[string][]string{
		"ai-memory":   append(slices.Clone(common), "--seed-loss", "--hosts", "a,sudoer@b,c"),
		"etcd":        append(slices.Clone(common), "--system", "etcd"),
		"postgres":    {"run", "--cycles", "1", "--fault", "kill", "--system", "postgres"},
		"search":      {"run", "--cycles", "3", "--writes", "100", "--seed-loss"},
		"shared host": {"run", "--cycles", "1", "--fault", "partition(nodes=0) then drop_acks then clock_skew", "--hosts", "a,a,b"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "ai-memory" {
				needs.Long(t)
			}
			t.Parallel()
			newHosts(t).run(args...).wantStatus(t, 0)
		})
	}
}

// TestDoctorOnHosts wants each fault either proven, or refused because the lab lacks a capability.
func TestDoctorOnHosts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := newHosts(t).run("doctor", "--output", "json")
	r.wantStatus(t, 3)
	var faults []struct {
		Fault, Detail string
		Supported     bool
	}
	if err := json.Unmarshal([]byte(r.stdout), &faults); err != nil {
		t.Fatal(err)
	}
	refused := strings.Fields("corrupt_file cpu_pressure crash_at disk_error disk_full dns_error file_limit lose_disk memory_limit power_cut replace_member revert_disk slow_disk")
	for _, f := range faults {
		want := "injected and healed"
		if slices.Contains(refused, f.Fault) {
			want = "the lab hosts cannot"
		}
		if !strings.HasPrefix(f.Detail, want) || f.Supported == slices.Contains(refused, f.Fault) {
			t.Errorf("%+v, want %q", f, want)
		}
	}
	if proven := len(faults) - len(refused); proven < 23 {
		t.Errorf("%d faults are proven, want 23", proven)
	}
}

func TestMutantFailsOnHosts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	h := newHosts(t)
	mutant := filepath.Join(h.Private, "ai-memory-mutant-ack-before-replicating")
	if err := os.Symlink(program("mutant"), mutant); err != nil {
		t.Fatal(err)
	}
	copies := func() string { return h.Hosts[0].Run("stat -c '%i %n' /var/lib/chaosctl-host/programs/*/*") }
	args := []string{"run", "--cycles", "1", "--fault", "kill", "--settle-timeout", "1s", "--bin", mutant}
	r := h.run(args...)
	r.wantStatus(t, 1)
	logs, _ := filepath.Glob(filepath.Join(r.campaign(t), "logs", "*", "node?.log"))
	for _, log := range logs {
		if text, _ := os.ReadFile(log); len(text) == 0 {
			t.Errorf("%s is empty", log)
		}
	}
	if len(logs) != 3 {
		t.Errorf("the logs are %v", logs)
	}
	first := copies()
	if h.run("heal").wantStatus(t, 0); copies() != first || strings.Count(first, "\n") != 1 {
		t.Errorf("the programs were copied again:\n%s\n%s", first, copies())
	}
	h.Hosts[0].Run("for copy in /var/lib/chaosctl-host/programs/*/*; do echo damage >>$copy; done")
	if h.run(args...).wantStatus(t, 1); strings.Contains(h.Hosts[0].Run("tail -qc 7 /var/lib/chaosctl-host/programs/*/*"), "damage") {
		t.Error("a damaged copy was used")
	}
}

// TestHostsAreCleanWithinTheLease runs more trials with CHAOSCTL_HOST_TRIALS=20. A single trial shares the machine with other tests.
// So it only shows that they heal long before the faults would end.
func TestHostsAreCleanWithinTheLease(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	trials, limit := countFromEnv(t, "CHAOSCTL_HOST_TRIALS", 1), 10*time.Second
	if trials == 1 {
		limit = time.Minute
	}
	for name, end := range map[string]func(*exec.Cmd, *sshhosts.Host) (restore func()){
		"killed chaosctl": func(cmd *exec.Cmd, _ *sshhosts.Host) func() {
			_ = cmd.Process.Kill()
			return func() {}
		},
		"killed agent": func(_ *exec.Cmd, host *sshhosts.Host) func() {
			host.Run("kill -KILL " + host.PIDs("^[^ ]*/chaosctl agent")[0])
			return func() {}
		},
		"cut connection": func(_ *exec.Cmd, host *sshhosts.Host) func() { return host.Disconnect() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, slowest := newHosts(t), time.Duration(0)
			for range trials {
				cmd, wait := h.start("run", "--cycles", "3", "--fault", "partition(nodes=0,for=2m) and pause(node=2,for=2m)")
				h.await("/usr/sbin/iptables -S | grep -q DROP")
				restore := end(cmd, h.await("ps -eo stat= | grep -q ^T"))
				ended := time.Now()
				sshhosts.Await(t, time.Minute, func() error {
					if slices.ContainsFunc(h.Hosts, (*sshhosts.Host).HasSession) {
						return errors.New("a host has not healed")
					}
					return nil
				})
				slowest = max(slowest, time.Since(ended))
				sshhosts.Await(t, time.Minute, h.checkClean) // the agents end
				r := wait()
				if restore(); name != "killed chaosctl" { // the service is not to blame
					r.wantStatus(t, 3)
					r.wantOneError(t, "host c", "chaosctl heal")
				}
			}
			if t.Logf("all hosts were clean after at most %v", slowest); slowest > limit {
				t.Errorf("that is more than %v", limit)
			}
		})
	}
}

func TestHostsThatAreRefused(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	h := newHosts(t)
	known, err := os.ReadFile(h.KnownHosts)
	if err != nil {
		t.Fatal(err)
	}
	h.write("swapped", strings.NewReplacer("0.1 ", "0.2 ", "0.2 ", "0.1 ").Replace(string(known)))
	h.write("empty", "")
	h.write("no_key", "Host *\n  HostName 198.19.0.1\n  ConnectTimeout 30\n  UserKnownHostsFile "+h.KnownHosts)
	h.write("impatient", "ConnectTimeout 1\n")
	in := func(name string) string { return filepath.Join(h.Private, name) }
	const secret = "wrong-s3cret"
	for _, test := range []struct {
		args   []string
		secret string
		want   []string
	}{
		{[]string{"--hosts", "a", "--known-hosts", in("swapped")}, "", []string{"host a", "host key", "differs"}},
		{[]string{"--known-hosts", in("empty")}, "", []string{"host a", "host key", "unknown"}},
		{[]string{"--hosts", "a", "--ssh-config", in("no_key")}, "CHAOSCTL_SSH_PASSWORD", []string{"host a", "authentication failed"}},
		{[]string{"--hosts", "198.19.0.99", "--ssh-config", in("impatient")}, "", []string{"host 198.19.0.99", "cannot connect"}},
		{[]string{"--hosts", "a:23"}, "", []string{"host a:23", "connection refused"}},
		{[]string{"--hosts", "a,b,plain@c"}, "", []string{"host plain@c", "cannot become root"}},
		{[]string{"--hosts", "asked@a"}, "CHAOSCTL_SUDO_PASSWORD", []string{"sudo refuses the password"}},
		{[]string{"--hosts", "foreign@a"}, "", []string{"architecture", "s390x"}},
	} {
		h.env = []string{test.secret + "=" + secret}[:min(1, len(test.secret))]
		r := h.run(append([]string{"run", "--fault", "kill"}, test.args...)...)
		r.wantStatus(t, 4)
		r.wantOneError(t, test.want...)
		if left, _ := os.ReadDir(r.dir); strings.Contains(r.stdout+r.stderr, secret) || len(left) > 0 {
			t.Errorf("%v has left %v, and printed: %s", test.args, left, r.stderr)
		}
	}
	if left := h.Hosts[0].Run("ls /var/lib | grep chaosctl; true"); left != "" {
		t.Errorf("the host has %s", left)
	}
	h.run("run", "--fault", "disk_error").wantOneError(t, "does not suit the lab hosts")
	h.run("run", "--fault", "kill", "--system", "etcd", "--hosts", "a,b,a").wantOneError(t, "port 2379")
	h.env = []string{"CHAOSCTL_SSH_PASSWORD=" + sshhosts.Password}
	h.run("heal", "--hosts", "asked@a", "--ssh-config", in("no_key")).wantStatus(t, 0)
}

const describedOnHosts = `name: described
node:
  user: plain
  command: service.sh {{.Dir}}/settings
  port: 2379
  ready_timeout: 60s
  files:
    settings: |
      export ETCD_NAME={{.Name}} ETCD_DATA_DIR={{.Dir}}/data ETCD_INITIAL_CLUSTER={{.Name}}=http://{{.Name}}:2380
      export ETCD_LISTEN_CLIENT_URLS=http://{{.Address}} ETCD_ADVERTISE_CLIENT_URLS=http://{{.Address}}
      export ETCD_LISTEN_PEER_URLS=http://{{.Host}}:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{{.Name}}:2380
      export ETCD_HEARTBEAT_INTERVAL=10 ETCD_ELECTION_TIMEOUT=100
  init: mkdir {{.Dir}}/once
  ready: {request: GET /health}
write:
  request: POST /v3/kv/put
  body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
read_all:
  request: POST /v3/kv/range
  body: '{"key": "AA==", "range_end": "AA=="}'
  result: '.kvs[]? | {key: (.key | @base64d), value: (.value | @base64d)}'
guarantees: {failover: false}
faults:
  flag:
    inject: touch /run/flag
    evidence: test -e /run/flag
    heal: rm /run/flag
`

func TestDescriptionOnHosts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	h := newHosts(t)
	h.write("described.yaml", describedOnHosts)
	h.write("service.sh", "#!/bin/sh\nset -e; . \"$1\"; . \"$(dirname \"$0\")/beside.sh\"; exec etcd\n")
	h.write("beside.sh", `test "$(id -un) $(uname -n)" = "plain node0"; test -d once; test ! -e "$(dirname "$0")/key"`)
	h.write("jump", fmt.Sprintf("Host inner\n  HostName %s\n  ProxyJump b\nHost *\n  Include %s\n", h.Hosts[0].Address, h.Config))
	h.Hosts[0].Run("iptables -A INPUT -s " + h.Client.Address + " -p tcp --dport 22 -j REJECT")
	args := []string{"--hosts", "inner", "--ssh-config", filepath.Join(h.Private, "jump")}
	run := slices.Concat([]string{"run", "--system", filepath.Join(h.Private, "described.yaml"), "--cycles", "1"}, args)
	_, wait := h.start(append(slices.Clone(run), "--fault", "kill then flag(for=100ms)")...)
	wait().wantStatus(t, 0)

	_, wait = h.start(append(run, "--fault", "flag(for=1m)")...)
	h.await("test -e /run/flag")
	_, second := h.start(append(run, "--fault", "kill")...)
	second().wantOneError(t, "another campaign")
	_, heal := h.start(append([]string{"heal", "--output", "json"}, args...)...)
	var healed []struct {
		Clean  bool
		Healed []string
	}
	if r := heal(); json.Unmarshal([]byte(r.stdout), &healed) != nil || !healed[0].Clean || !slices.Contains(healed[0].Healed, "heal flag on node 0") {
		t.Errorf("heal printed %s %s", r.stdout, r.stderr)
	}
	wait().wantStatus(t, 3)
	h.Hosts[0].Run("test ! -e /run/flag && iptables -D INPUT 1")
	sshhosts.Await(t, time.Minute, h.checkClean)
}
