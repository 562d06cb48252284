//go:build e2e

package e2e_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// owner runs an etcd cluster that chaosctl has not started, in networks of its own.
type owner struct {
	workspace
	t       *testing.T
	from    *sshhosts.Host   // runs chaosctl and the clients
	hosts   []*sshhosts.Host // of the members
	members []string
	flags   []string // for every command
	keys    string   // as they were at first, with their revisions
}

const ownersKeys = 1000

// newOwner copies the example, and replaces some of its texts.
func newOwner(t *testing.T, replacements ...string) *owner {
	t.Helper()
	o := &owner{workspace: newWorkspace(t, currentUser()), t: t}
	replacer := strings.NewReplacer(append(replacements, "etcd --name", "etcd --election-timeout 500 --heartbeat-interval 50 --name")...)
	for _, name := range []string{"etcd.yaml", "member.sh"} {
		text, err := os.ReadFile(filepath.Join("../../../examples/attach", name))
		if err == nil {
			err = os.WriteFile(filepath.Join(o.dir, name), []byte(replacer.Replace(string(text))), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// start starts the members, and gives them the owner's keys.
func (o *owner) start() {
	for i, h := range o.hosts {
		h.Run(fmt.Sprintf("cd %s && ./member.sh %d", o.dir, i))
	}
	o.awaitHealthy()
	const perTransaction = 125
	for first := 0; first < ownersKeys; first += perTransaction {
		var puts []string
		for i := first; i < first+perTransaction; i++ {
			key := fmt.Sprintf([]string{"app/%d", "chaos-c1.c1-w%d"}[i%2], i/2) // also such as a sandbox uses
			puts = append(puts, fmt.Sprintf(`{"request_put": {"key": %q, "value": "dmFsdWU="}}`, base64.StdEncoding.EncodeToString([]byte(key))))
		}
		sshhosts.Await(o.t, time.Minute, func() error {
			_, err := o.send(0, http.MethodPost, "/v3/kv/txn", `{"success": [`+strings.Join(puts, ",")+"]}")
			return err
		})
	}
	sshhosts.Await(o.t, time.Minute, func() (err error) {
		o.keys, err = o.list(0)
		return err
	})
	if count := strings.Count(o.keys, `"key"`); count != ownersKeys {
		o.t.Fatalf("the owner has %d keys", count)
	}
}

func (o *owner) send(member int, method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(o.t.Context(), 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+o.members[member]+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := (&http.Transport{DialContext: o.from.Dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("member %d: %s: %s", member, response.Status, answer)
	}
	return answer, err
}

func (o *owner) list(member int) (string, error) {
	answer, err := o.send(member, http.MethodPost, "/v3/kv/range", `{"key": "AA==", "range_end": "AA=="}`)
	var all struct{ KVs json.RawMessage }
	if err == nil {
		err = json.Unmarshal(answer, &all)
	}
	return string(all.KVs), err
}

func (o *owner) health(member int) error {
	_, err := o.send(member, http.MethodGet, "/health", "")
	return err
}

func (o *owner) awaitHealthy() {
	o.t.Helper()
	for member := range o.members {
		sshhosts.Await(o.t, time.Minute, func() error { return o.health(member) })
	}
}

// wantUntouched waits until the hosts are clean, and until every member runs and has exactly the owner's keys.
func (o *owner) wantUntouched() {
	o.t.Helper()
	for member, h := range o.hosts {
		sshhosts.Await(o.t, time.Minute, h.CheckClean)
		sshhosts.Await(o.t, time.Minute, func() error {
			keys, err := o.list(member)
			if err == nil && keys != o.keys {
				added := slices.DeleteFunc(strings.Split(keys, "{"), func(row string) bool { return strings.Contains(o.keys, row) })
				err = fmt.Errorf("member %d has %d keys, which are not those of the owner: %.500s",
					member, strings.Count(keys, `"key"`), strings.Join(added, "{"))
			}
			return err
		})
	}
}

func (o *owner) pids() string { return fmt.Sprint(o.hosts[0].PIDs("^etcd")) }

// attached is a command of chaosctl on the owner's cluster.
type attached struct {
	*owner
	cmd            *exec.Cmd
	stdout, stderr bytes.Buffer
}

func (o *owner) begin(command string, args ...string) *attached {
	o.t.Helper()
	script := fmt.Sprintf(`cd %s && echo $$ >chaosctl.pid && HOME=$PWD exec env -u XDG_STATE_HOME "$@"`, o.dir)
	args = o.seeded(o.t, patient(slices.Concat([]string{command}, o.flags, args)))
	a := &attached{owner: o, cmd: o.from.Command("sh", append([]string{"-c", script, "sh", program("chaosctl")}, args...)...)}
	a.cmd.Stdout, a.cmd.Stderr = &a.stdout, &a.stderr
	if err := a.cmd.Start(); err != nil {
		o.t.Fatal(err)
	}
	return a
}

func (a *attached) signal(name string) {
	a.from.Run(fmt.Sprintf("kill -%s $(cat %s/chaosctl.pid)", name, a.dir))
}

// end waits for a status, and for words in the output.
func (a *attached) end(status int, words ...string) {
	a.t.Helper()
	_ = a.cmd.Wait()
	result{stdout: a.stdout.String(), stderr: a.stderr.String(), status: a.cmd.ProcessState.ExitCode()}.wantStatus(a.t, status)
	for _, word := range words {
		if output := a.stdout.String() + a.stderr.String(); !strings.Contains(output, word) {
			a.t.Errorf("%v: the output lacks %q:\n%s", a.cmd.Args[slices.Index(a.cmd.Args, program("chaosctl"))+1:], word, output)
		}
	}
}

// awaitFaults waits until a member is down and a rule is active.
func (o *owner) awaitFaults(down int) {
	o.t.Helper()
	sshhosts.Await(o.t, time.Minute, func() error {
		if h := o.hosts[down]; len(h.PIDs(fmt.Sprint("^etcd .*--name m", down))) > 0 || !strings.Contains(h.Run("iptables-save"), "NFQUEUE") {
			return fmt.Errorf("member %d still runs, or its host has no rule", down)
		}
		return nil
	})
}

// TestAttachedEtcd runs the example on three members that differ only by their ports. CHAOSCTL_E2E_ATTACHED_CYCLES is the number of
// cycles per fault.
func TestAttachedEtcd(t *testing.T) {
	o := newOwner(t)
	o.from = sshhosts.New(t, 1).Hosts[0]
	o.hosts, o.members = []*sshhosts.Host{o.from, o.from, o.from}, []string{"127.0.0.1:23790", "127.0.0.1:23791", "127.0.0.1:23792"}
	// In sick.yaml, files make the nodes unhealthy and their start fail.
	o.from.Run(fmt.Sprintf(`cd %s && 
		sed 's/^  health:.*/  health: test ! -e sick\n  health_timeout: 1s\n  health_interval: 50ms/; s/^  start: .*/  start: sh -c "test ! -e broken \&\& sh member.sh {{.Node}}"/' etcd.yaml >sick.yaml &&
		echo 'faults: {poison: {inject: touch sick active, evidence: test -e active, heal: rm active}}' >>sick.yaml`, o.dir))
	o.start()
	pids := o.pids()

	o.begin("run", "--system", "etcd.yaml").end(4, "E_UNCONFIRMED", "--yes")
	o.begin("run", "--system", "etcd.yaml", "--dry-run").end(0, "127.0.0.1:23792", "process  "+o.from.Run("cat "+o.dir+"/data/2.pid"), "--dport 23802")
	o.begin("run", "--system", "etcd.yaml", "--yes", "--fault", "lose_disk", "--fault", "lose_nodes").end(2, "lose_disk is refused", "lose_nodes is refused")
	o.begin("check-system", "etcd.yaml").end(0, "not tried", "were removed")
	if o.wantUntouched(); o.pids() != pids {
		t.Fatalf("without consent, the processes %s became %s", pids, o.pids())
	}

	cycles := fmt.Sprint(countFromEnv(t, "CHAOSCTL_E2E_ATTACHED_CYCLES", 1))
	o.begin("run", "--system", "etcd.yaml", "--yes", "--cycles", cycles, "--fault", "kill(node=peer)", "--fault", "pause", "--fault", "partition(nodes=any)").end(0, "PASS")
	if o.wantUntouched(); o.pids() == pids {
		t.Error("no member was restarted")
	}
	o.begin("check-system", "etcd.yaml", "--yes").end(0, "✓ restart", "were removed")
	o.wantUntouched()

	o.begin("run", "--system", "etcd.yaml", "--fault", "kill and stop").end(4, "E_UNCONFIRMED")
	o.begin("inject", "--system", "etcd.yaml", "--yes", "--for", "1ms", "stop(node=1,signal=KILL)").end(0)
	o.begin("inject", "--system", "etcd.yaml", "--yes", "--for", "1s", "latency(nodes=all,delay=1ms)").end(0)

	for signal, status := range map[string]int{"INT": 130, "KILL": -1} { // the consent holds for other parameters
		aborted := o.begin("run", "--system", "etcd.yaml", "--workload", "inserts",
			"--fault", "latency(nodes=all,delay=1ms,for=1m) and stop(node=1,signal=KILL,for=1m)")
		o.awaitFaults(1)
		aborted.signal(signal)
		aborted.end(status)
		o.wantUntouched()
	}

	suspended := o.begin("inject", "--system", "etcd.yaml", "latency(nodes=all,delay=1ms) and kill(node=1)")
	o.awaitFaults(1)
	suspended.signal("STOP")
	o.awaitHealthy()
	suspended.signal("CONT")
	_ = suspended.cmd.Process.Signal(syscall.SIGCONT) // nsenter stops with its child
	suspended.end(3, "the lease lapsed")
	o.wantUntouched()

	const probe = `until curl -sf 127.0.0.1:23790/health && curl -sf 127.0.0.1:23791/health; do :; done; curl -sf 127.0.0.1:23792/health || exit 7`
	o.begin("inject", "--system", "etcd.yaml", "partition(nodes=2)", "--", "sh", "-c", probe, "--help").end(7, "was held on nodes [2]")

	o.begin("run", "--system", "sick.yaml", "--fault", "kill").end(4, "E_UNCONFIRMED") // it has another command
	o.begin("run", "--system", "sick.yaml", "--yes", "--fault", "poison then kill").end(3, "E_UNHEALTHY", "stayed unhealthy")
	pids = o.pids()
	o.begin("inject", "--system", "sick.yaml", "kill").end(4, "E_UNHEALTHY", "no fault is injected")
	if o.from.Run("cd " + o.dir + " && test ! -e active && rm sick"); o.pids() != pids {
		t.Errorf("an unhealthy service got a fault: its processes %s became %s", pids, o.pids())
	}
	o.begin("inject", "--system", "sick.yaml", "kill(node=1)", "--", "touch", "broken").end(5, "E_UNHEALED", "member.sh 1")
	o.from.Run("rm " + o.dir + "/broken")
	o.begin("heal").end(0)
	o.wantUntouched()
}

func TestCheckSystemNamesAllKeysThatItLeaves(t *testing.T) {
	o := newOwner(t)
	o.from = sshhosts.New(t, 1).Hosts[0]
	o.hosts = []*sshhosts.Host{o.from, o.from, o.from}
	o.members = []string{"127.0.0.1:23790", "127.0.0.1:23791", "127.0.0.1:23792"}
	o.start()
	o.from.Run("cd " + o.dir + " && sed -i '/^  cleanup:/,+2d; /^delete:/,/refused/d' etcd.yaml")

	check := o.begin("check-system", "etcd.yaml", "--yes")
	check.end(0)
	if output := check.stdout.String(); strings.Count(output, "may be left") != 2 {
		t.Errorf("want the prefix of the single requests, and that of the cycles:\n%s", output)
	}
}

// TestAttachedOverSSH has one member on each host, which a command finds and a command stops.
func TestAttachedOverSSH(t *testing.T) {
	needs.Long(t)
	replacements := []string{
		"127.0.0.1:2379$member", "198.19.0.$((member + 1)):2379", "127.0.0.1:2380$member", "198.19.0.$((member + 1)):2380",
		`pid_file: "{{.Vars.data}}/{{.Node}}.pid"`, "pids: pgrep -x etcd\n  stop: pkill -x etcd\n  dir: '{{.Folder}}'",
	}
	bed := sshhosts.New(t, 3)
	var members []string
	for i, h := range bed.Hosts {
		members = append(members, h.Address+":2379")
		replacements = append(replacements, fmt.Sprint("address: 127.0.0.1:2379", i), fmt.Sprintf("{host: %s, address: '%s'}", h.Name, members[i]),
			fmt.Sprint("127.0.0.1:2380", i), h.Address+":2380")
	}
	o := newOwner(t, replacements...)
	o.from, o.hosts, o.members, o.flags = bed.Client, bed.Hosts, members, []string{"--system", "etcd.yaml", "--ssh-config", bed.Config, "--yes"}
	o.start()

	o.begin("run", "--cycles", "1", "--fault", "partition(nodes=any) then stop(node=1)").end(0, "PASS")
	o.wantUntouched()

	held := o.begin("inject", "--lease", "4s", "latency(nodes=all,delay=1ms) and kill(node=1)")
	o.awaitFaults(1)
	reconnect := bed.Hosts[1].Disconnect()
	sshhosts.Await(t, time.Minute, bed.Hosts[1].CheckClean)
	if len(bed.Hosts[1].PIDs("^etcd")) != 1 {
		t.Error("a host that has lost chaosctl is clean, but has not started its member")
	}
	held.end(3, "host b")
	reconnect()
	o.wantUntouched()
}
