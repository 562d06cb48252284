//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

func (w workspace) countRecords() int {
	found, _ := filepath.Glob(filepath.Join(w.dir, "runs", "*", "chaos-report.jsonl"))
	if len(found) != 1 {
		return 0
	}
	text, _ := os.ReadFile(found[0])
	return bytes.Count(text, []byte("\n"))
}

// wantAllCycles checks that each cycle has one record with a host, and that the stored campaign passes.
func (w workspace) wantAllCycles(t *testing.T, cycles int) {
	t.Helper()
	records := w.records(t)
	slices.SortFunc(records, func(a, b metrics.Record) int { return a.Cycle - b.Cycle })
	for i, r := range records {
		if r.Cycle != i+1 || r.Host == "" || r.Verdict != metrics.Pass {
			t.Fatalf("record %d is cycle %d from %q, with the verdict %s: %v", i+1, r.Cycle, r.Host, r.Verdict, r.Findings)
		}
	}
	if len(records) != cycles {
		t.Errorf("%d records, want %d", len(records), cycles)
	}
	if out, err := w.command(t, currentUser(), "verify", w.campaign(t)).CombinedOutput(); err != nil {
		t.Errorf("verify: %v\n%s", err, out)
	}
}

// childrenOf returns the children of a process that run a program of chaosctl.
func childrenOf(parent int, name string) []int {
	return slices.DeleteFunc(ownProcesses(), func(pid int) bool {
		fields := statFields(fmt.Sprint("/proc/", pid))
		return len(fields) < 2 || fields[1] != fmt.Sprint(parent) || !strings.Contains(cmdline(pid), " "+name)
	})
}

// runWithKills runs a campaign on four workers, and kills one of them every five seconds and the coordinator three times. It calls
// a function after each record.
func (w workspace) runWithKills(t *testing.T, cycles int, flags []string, meanwhile func(finished int)) {
	t.Helper()
	u := currentUser()
	r := w.start(t, u, append([]string{"run", "--workers", "4", "--fault", "kill", "--cycles", fmt.Sprint(cycles)}, flags...)...)
	resumed, killed, nextKill := 0, 0, time.Now()
	for finished := 0; finished < cycles; {
		await(t, "another cycle has its record", func() bool {
			if len(r.ended) > 0 && w.countRecords() == finished {
				t.Fatalf("exit status %d after %d cycles\n%s", r.wait(t), finished, r.stderr.String())
			}
			if workers := childrenOf(r.cmd.Process.Pid, "worker-child"); resumed > 0 && len(workers) == 4 && time.Now().After(nextKill) {
				victim := workers[killed%4]
				if len(childrenOf(victim, "shard")) > 0 && syscall.Kill(victim, syscall.SIGKILL) == nil {
					killed, nextKill = killed+1, time.Now().Add(5*time.Second)
				}
			}
			return w.countRecords() > finished
		})
		finished = w.countRecords()
		if meanwhile(finished); resumed < 3 && finished > (resumed+1)*cycles/5 {
			r.signal(t, syscall.SIGKILL)
			r.wait(t)
			wantNoResidue(t, w)
			resumed, r = resumed+1, w.start(t, u, append([]string{"run", "--resume", w.campaign(t)}, flags...)...)
		}
	}
	if status := r.wait(t); status != 0 || killed == 0 || resumed != 3 {
		t.Errorf("exit status %d after %d killed workers and %d killed coordinators\n%s", status, killed, resumed, r.stderr.String())
	}
	t.Logf("killed %d workers", killed)
	w.wantAllCycles(t, cycles)
	wantNoResidue(t, w)
	if _, err := os.Stat(filepath.Join(w.campaign(t), ".engine")); err == nil {
		t.Error("the embedded engine has left its folder")
	}
}

// TestWorkersAndCoordinatorAreKilled uses the embedded engine. CHAOSCTL_WORKER_CYCLES=500 is the full count.
func TestWorkersAndCoordinatorAreKilled(t *testing.T) {
	needs.Long(t)
	newWorkspace(t, currentUser()).runWithKills(t, countFromEnv(t, "CHAOSCTL_WORKER_CYCLES", 32), nil, func(int) {})
}

// TestEngineLosesItsLeader uses a cluster of three, and also kills the server that leads the stream of results.
func TestEngineLosesItsLeader(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newWorkspace(t, currentUser())
	cycles := countFromEnv(t, "CHAOSCTL_WORKER_CYCLES", 32)
	ports, engines := []int{freeport.New(t), freeport.New(t), freeport.New(t)}, map[string]natsEngine{}
	var routes, urls []string
	for _, port := range ports {
		routes = append(routes, fmt.Sprintf(`"nats://route:word@127.0.0.1:%d"`, port))
	}
	for i, port := range ports {
		name := fmt.Sprint("n", i)
		engines[name] = w.startEngine(t, name, fmt.Sprintf(`cluster { name: c, listen: "127.0.0.1:%d", routes: [%s], authorization { user: route, password: word } }`,
			port, strings.Join(routes, ",")))
		urls = append(urls, engines[name].url())
	}
	w.runWithKills(t, cycles, []string{"--engine", strings.Join(urls, ",")}, func(finished int) {
		if finished < cycles/3 || len(engines) < 3 {
			return
		}
		for stream, leader := range engines["n0"].streamLeaders(t) {
			if strings.HasSuffix(stream, "-results") && leader != "" {
				engines[leader].signal(t, syscall.SIGKILL)
				delete(engines, leader)
			}
		}
	})
	if len(engines) != 2 {
		t.Errorf("%d servers are left, want 2", len(engines))
	}
	for _, e := range engines {
		await(t, "the campaign has left no stream", func() bool { return len(e.streamLeaders(t)) == 0 })
	}
}

// startWorkerOnSmallDisk starts a worker whose folder is a file system of 200 MiB.
func (w workspace) startWorkerOnSmallDisk(t *testing.T, args ...string) *process {
	t.Helper()
	r := &process{workspace: w, cmd: w.command(t, currentUser(), args...), ended: make(chan error, 1)}
	unshare := []string{"unshare", "--mount", "sh", "-c", `mkdir small && mount -t tmpfs -o size=200m small small && exec "$@" --dir small`, "sh"}
	if os.Getuid() != 0 {
		unshare = slices.Insert(unshare, 1, "--map-root-user")
	}
	r.cmd.Path, r.cmd.Err = exec.LookPath("unshare")
	r.cmd.Args, r.cmd.Stderr = append(unshare, r.cmd.Args...), &r.stderr
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.ended <- r.cmd.Wait() }()
	return r
}

// TestWorkersGetTheirFiles runs a campaign whose files are gone before the first worker starts. That worker's disk fills up in a cycle.
func TestWorkersGetTheirFiles(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	w.writeCertificate(t, "engine")
	e := w.startEngine(t, "tls", "tls { cert_file: engine.pem, key_file: engine.key }")
	access := []string{"--engine", e.url(), "--engine-ca", "engine.pem"}
	w.writePlugin(t, "check-mine", `check) . "$(dirname "$0")/module.sh" ;;`)
	w.writeText(t, "plugins/module.sh", `echo '{"verdict":"fail","reason":"as planned"}'`)
	const fillDisk = `case $PWD in */small/*) cat /dev/zero >>../../../../../filler;; esac; true`
	w.writeText(t, "plugins/inject.sh", `touch marker; head -c 5000000 /dev/zero >../large.log # so that the result is an object of two parts
`+fillDisk)
	w.writeText(t, "plugins/heal.sh", "rm marker\n"+fillDisk) // the nodes may have freed some space
	// If the injection timed out before the disk is full, its error would be a result of the first worker.
	w.writeText(t, "plugins/faults.yaml", "faults:\n  mark: {inject: {command: sh inject.sh, timeout: 30s}, evidence: test -e marker, heal: sh heal.sh}")
	if err := os.Link(program("ai-memory"), filepath.Join(w.dir, "plugins", "server")); err != nil {
		t.Fatal(err)
	}
	r := w.start(t, u, append([]string{
		"run", "--bin", "plugins/server", "--plugins", "plugins", "--fault-file", "plugins/faults.yaml", "--fault", "mark(for=100ms)", "--cycles", "2",
		"--settle-timeout", "1s", "--max-recovery", "1s",
	}, access...)...)
	await(t, "the campaign waits", func() bool {
		s := w.status(t, access...)
		return len(s.Campaigns) == 1 && s.Campaigns[0].State == "running"
	})
	if err := os.RemoveAll(filepath.Join(w.dir, "plugins")); err != nil {
		t.Fatal(err)
	}
	full := w.startWorkerOnSmallDisk(t, append([]string{"worker", "--name", "full"}, access...)...)
	await(t, "a worker refuses", func() bool {
		s := w.status(t, access...)
		return len(s.Workers) == 1 && len(s.Workers[0].Problems) == 1
	})
	good := w.start(t, u, append([]string{"worker", "--name", "good"}, access...)...)
	if status := r.wait(t); status != 1 || strings.Count(r.stderr.String(), "is full") != 1 {
		t.Errorf("exit status %d, want 1 and one line about the disk\n%s", status, r.stderr.String())
	}
	records := w.records(t)
	for _, record := range records {
		logs, _ := filepath.Glob(filepath.Join(w.campaign(t), "logs", fmt.Sprint("mark-c", record.Cycle), "*.log"))
		if f := finding(t, record, "mine"); record.Host != "good" || f.Reason != "as planned" || len(logs) != 4 || len(records) != 2 {
			t.Errorf("cycle %d of %d ran on %q, with %+v and the logs %q", record.Cycle, len(records), record.Host, record.Findings, logs)
		}
	}
	stored, err := os.ReadFile(filepath.Join(w.campaign(t), "campaign.json"))
	if err != nil || strings.Contains(string(stored)+r.stderr.String()+r.stdout.String(), enginePassword) {
		t.Errorf("the password is in the output or in the settings: %v", err)
	}
	if left := e.streamLeaders(t); len(left) > 0 {
		t.Errorf("the campaign has left the streams %v", left)
	}
	for _, p := range []*process{full, good, e.process} {
		p.end(t)
	}
	wantNoResidue(t, w)
}

// TestWorkersHealAndStop uses faults that last longer than the test may. The button of the page heals two, and Ctrl-C the next two.
func TestWorkersHealAndStop(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	e := w.startEngine(t, "plain", "")
	worker := w.start(t, u, "worker", "--engine", e.url())
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	r := w.start(t, u, "run", "--engine", e.url(), "--workers", "1", "--ui="+address, "--fault", "pause(for=10m)", "--cycles", "9")
	countPaused := func() int { return r.countPaused() + worker.countPaused() }
	await(t, "the page has healed two cycles", func() bool {
		if countPaused() == 2 {
			if response, err := http.Post("http://"+address+"/heal", "", nil); err == nil {
				response.Body.Close()
			}
		}
		return w.countRecords() >= 2
	})
	await(t, "two nodes are paused", func() bool { time.Sleep(200 * time.Millisecond); return countPaused() == 2 })
	r.signal(t, syscall.SIGINT)
	began := time.Now()
	await(t, "no node is paused", func() bool { return countPaused() == 0 })
	wantPrompt(t, "healing", began)
	if status := r.wait(t); status != 130 {
		t.Errorf("exit status %d, want 130\n%s", status, r.stderr.String())
	}
	if interrupted := slices.DeleteFunc(w.records(t), func(r metrics.Record) bool { return !r.Interrupted }); len(interrupted) != 2 {
		t.Errorf("%d interrupted cycles have a record, want 2", len(interrupted))
	}
	worker.end(t)
	e.end(t)
	wantNoResidue(t, w)
}

// TestWorkerRefusesAnotherArchitecture announces a campaign as a coordinator on another machine would.
func TestWorkerRefusesAnotherArchitecture(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	e := w.startEngine(t, "plain", "")
	worker := w.start(t, currentUser(), "worker", "--engine", e.url(), "--dir", "work")
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", e.port))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "CONNECT {\"user\":\"ci\",\"pass\":%q}\r\n", enginePassword)
	const announcement = `{"protocol":1,"key":"k","session":"s","id":"far","platform":"linux/s390x","state":"running"}`
	await(t, "the worker refuses", func() bool {
		fmt.Fprintf(conn, "PUB chaosctl.campaigns %d\r\n%s\r\n", len(announcement), announcement)
		s := w.status(t, "--engine", e.url())
		return len(s.Workers) == 1 && len(s.Workers[0].Problems) == 1
	})
	worker.end(t)
	if log := worker.stderr.String(); strings.Count(log, "another architecture") != 1 || !strings.Contains(log, "linux/s390x") {
		t.Errorf("want one line about the architecture:\n%s", log)
	}
	if left := entries(t, filepath.Join(w.dir, "work")); len(left) > 0 {
		t.Errorf("the worker has left %q", left)
	}
}
