//go:build e2e

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/sshhosts"
)

// attachedService has three nodes on one host, which chaosctl has not started.
type attachedService struct {
	*sshhosts.Bed
	dir string // with service.yaml
}

func startService(t *testing.T, old programs) attachedService {
	t.Helper()
	s := attachedService{dir: t.TempDir(), Bed: sshhosts.New(t, 1)}
	fill := strings.NewReplacer("HOST", s.Hosts[0].Address, "DIR", s.dir, "BIN", old.bin).Replace
	writeFile(t, filepath.Join(s.dir, "start.sh"), fill(`mkdir -p data$1
BIN/chaosctl example-store HOST:808$1 data$1 HOST:808$((($1 + 1) % 3)),HOST:808$((($1 + 2) % 3)) </dev/null >>$1.log 2>&1 &
echo $! >$1.pid
`))
	writeFile(t, filepath.Join(s.dir, "service.yaml"), fill(`attach:
  nodes: [{host: a, address: "HOST:8080"}, {host: a, address: "HOST:8081"}, {host: a, address: "HOST:8082"}]
  dir: DIR
  pid_file: "{{.Node}}.pid"
  log: "{{.Node}}.log"
  start: sh start.sh {{.Node}}
  health: {command: "true", timeout: 30s} # a request would wait for the paused node
  health_timeout: 2m
node: {ready_timeout: 1m}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
delete: {request: "DELETE /keys/{{.Key}}"}
`)+faultFile)
	s.Hosts[0].Run(fill("cd DIR && for node in 0 1 2; do sh start.sh $node; done"))
	s.waitForNodes(t)
	return s
}

func (s attachedService) waitForNodes(t *testing.T) {
	t.Helper()
	for node := range 3 {
		url := fmt.Sprintf("http://%s:808%d/health", s.Hosts[0].Address, node)
		waitFor(t, url, func() bool { return s.Client.Command("curl", "-fm", "30", "--noproxy", "*", url).Run() == nil })
	}
}

// checkAttach returns the check of a campaign on an existing service, and of the consent that the release has stored for it.
func checkAttach(r release) func(*testing.T, programs, programs) {
	const refused = 4
	withoutYes := refused // the consent of earlier releases names no fault
	if r.hasRaces {
		withoutYes = passed
	}
	return func(t *testing.T, old, current programs) {
		s := startService(t, old)
		old.host, current.host = s.Client, s.Client
		run := []string{"run", "--system", "service.yaml", "--ssh-config", s.Config, "--lease", "2m", "--fault", pausePeer}
		old.record(t, s.dir, passed, append(run, "--yes")...)
		checkFolder(t, old, current, s.dir, passed)
		current.record(t, s.dir, withoutYes, append(run, "--out", "unconfirmed")...)
		current.record(t, s.dir, passed, append(run, "--out", "new", "--yes")...)
		sshhosts.Await(t, patience, s.Hosts[0].CheckClean)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// abandon injects faults, and kills everything of the release that could heal them.
func (s attachedService) abandon(t *testing.T, old programs, faults string) {
	t.Helper()
	old.host = s.Client
	host := s.Hosts[0]
	active := filepath.Join(t.TempDir(), "active")
	inject := old.start(t, s.dir, "chaosctl", "inject", "--system", "service.yaml", "--ssh-config", s.Config, "--lease", "10m", "--yes", faults,
		"--", "sh", "-c", "touch "+active+" && exec tail --pid $PPID -f /dev/null >/dev/null 2>&1")
	waitFor(t, faults, func() bool { return exists(active) || inject.hasEnded() })
	healers := strings.Join(host.PIDs("^/var/lib/chaosctl-host/"), " ")
	host.Run("kill -STOP " + healers + " && kill -KILL " + healers) // each would heal when the other ends
	inject.stop(t, syscall.SIGKILL)
	if !host.HasSession() {
		t.Fatalf("%s: the release has left no journal", faults)
	}
}

func (s attachedService) heal(t *testing.T, current programs) {
	t.Helper()
	current.host = s.Client
	current.output(t, s.dir, 0, "chaosctl", "heal", "--hosts", s.Hosts[0].Name, "--ssh-config", s.Config, "--lease", "2m")
	sshhosts.Await(t, patience, s.Hosts[0].CheckClean)
}

// checkJournals heals what the release has abandoned. The faults leave each kind of entry in the journal.
func checkJournals(t *testing.T, old, current programs) {
	s := startService(t, old)
	mark := filepath.Join(s.dir, "marked")
	for _, faults := range []string{"pause(node=2) and partition(nodes=2) and mark(node=0)", "kill(node=1)"} {
		s.abandon(t, old, faults)
		if !exists(mark) && len(s.Hosts[0].PIDs("chaosctl example-stor[e]")) == 3 {
			t.Fatalf("%s: the release has left nothing to heal", faults)
		}
		s.heal(t, current)
		s.waitForNodes(t)
		if exists(mark) {
			t.Errorf("%s: the described fault is still active", faults)
		}
	}
}
