//go:build integration

package chaostest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	chaos "chaosctl"
	"chaosctl/chaostest"
	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/runner/cycle"
	"chaosctl/test/support/fakelab"
	"chaosctl/test/support/sshhosts"
)

// borrowedLab is a user's lab whose fake nodes run before the cluster, and after it.
type borrowedLab struct {
	*fakelab.Lab

	nodes        lab.Cluster
	store        *fakelab.Store
	dir          string
	forgetsStart bool
	namespaces   sync.Map
}

func (l *borrowedLab) open(ctx context.Context, nodes int) (_ lab.Lab, err error) {
	if l.dir, err = os.MkdirTemp("", "borrowed"); err != nil {
		return nil, err
	}
	l.store.OnWrite = func(_ context.Context, _ *fakelab.Node, w cluster.Write) *cluster.WriteResult {
		l.namespaces.Store(w.Namespace, true)
		return nil
	}
	if l.nodes, err = l.Lab.NewCluster(nil, cycle.NodeConfigs(l, cycle.Settings{Nodes: nodes, Quorum: 2, QuorumTimeout: time.Second}, l.dir), ""); err != nil {
		return nil, err
	}
	return l, l.nodes.Start(ctx)
}

func (l *borrowedLab) NewCluster(cluster.Server, []cluster.NodeConfig, string) (lab.Cluster, error) {
	return borrowedCluster{l.nodes, l.forgetsStart}, nil
}

// Close fails the campaign if that has written outside its prefix, or has left rows.
func (l *borrowedLab) Close() error {
	defer os.RemoveAll(l.dir)
	for name := range l.namespaces.Range {
		left, err := l.store.ReadAll(context.Background(), l.Node(0).Config(), name.(string))
		if err != nil || len(left.Rows) > 0 || !regexp.MustCompile(`^chaos-[0-9a-f]{10}-`).MatchString(name.(string)) {
			return &fault.UnhealedError{Err: errors.Join(err, fmt.Errorf("the namespace %s has %d rows", name, len(left.Rows)))}
		}
	}
	return nil
}

type borrowedCluster struct {
	lab.Cluster

	forgetsStart bool
}

func (borrowedCluster) Start(context.Context) error { return nil }

func (c borrowedCluster) Close(ctx context.Context) (err error) {
	for _, n := range c.Nodes() {
		if !n.Running() && !c.forgetsStart {
			err = errors.Join(err, n.Start(ctx))
		}
	}
	return err
}

func withLabs(r chaos.Registry) chaos.Registry {
	store := &fakelab.Store{Lab: fakelab.New()}
	r.Systems, r.Labs = append(r.Systems, store.Kind()), append(r.Labs, store.Lab.Kind())
	for _, name := range []string{"borrowed", "careless"} {
		l := &borrowedLab{Lab: store.Lab, store: store, forgetsStart: name == "careless"}
		r.Labs = append(r.Labs, lab.Kind{Name: name, Attached: 3, Capabilities: []lab.Capability{lab.Signals}, Host: l.Kind().Host, Open: l.open})
	}
	return r
}

func TestUsersLabHasTheGuards(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	c := chaos.Campaign{System: "fake", Lab: "borrowed", Faults: []string{"kill"}, Cycles: 1, Seed: "1", Out: t.TempDir()}
	run := func() error {
		plan, err := registry().Plan(t.Context(), c)
		if err == nil {
			_, err = plan.Run(t.Context(), chaos.Options{})
		}
		return err
	}
	if err := run(); !errors.Is(err, attach.ErrUnconfirmed) {
		t.Fatalf("without consent: %v", err)
	}
	c.Confirmed = true
	if result := chaostest.Run(t, c); result.StopReason != nil {
		t.Error(result.StopReason)
	}
	release, err := attach.Hold(t.Context(), fakelab.New(), 3, "a colleague")
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if err := run(); err == nil || !strings.Contains(err.Error(), "a colleague") {
		t.Errorf("beside another run: %v", err)
	}
}

type errorRecorder struct {
	testing.TB

	text string
}

func (r *errorRecorder) Errorf(format string, args ...any) { r.text += fmt.Sprintf(format, args...) }

func TestCheckLab(t *testing.T) {
	chaostest.CheckLab(t, chaos.Campaign{System: "idle"})
	chaostest.CheckLab(t, chaos.Campaign{System: "fake", Lab: "fake"})
	chaostest.CheckLab(t, chaos.Campaign{System: "fake", Lab: "borrowed", Confirmed: true})
	failures := &errorRecorder{TB: t}
	chaostest.CheckLab(failures, chaos.Campaign{System: "fake", Lab: "careless", Confirmed: true})
	if !strings.HasPrefix(failures.text, "close: ") {
		t.Errorf("a lab that leaves a node stopped gets %q", failures.text)
	}
}

// TestCheckLabsOnHosts runs itself again for each lab, in the network that reaches the hosts.
func TestCheckLabsOnHosts(t *testing.T) {
	if args := flag.Args(); len(args) >= 2 {
		chaostest.CheckLab(t, chaos.Campaign{System: args[0], SSHConfig: args[1], Hosts: args[2:], Lease: 2 * time.Minute, Confirmed: true})
		return
	}
	bed, dir := sshhosts.New(t, 2), t.TempDir()
	check := func(description string, hosts ...string) {
		path := filepath.Join(dir, "service.yaml")
		description += "\nwrite: {request: 'PUT /keys/{{.Key}}', body: '{{.Value}}'}\nread_all: {request: GET /}\n"
		if err := os.WriteFile(path, []byte(description), 0o600); err != nil {
			t.Fatal(err)
		}
		if output, err := bed.Client.Command(os.Args[0], append([]string{"-test.run", t.Name(), path, bed.Config}, hosts...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	const serve = "/usr/bin/python3 -m http.server --directory /run 8080"
	check("node: {command: "+serve+", port: 8080, ready: {request: GET /}, ready_timeout: 1m}", "a", "b")
	for _, h := range bed.Hosts {
		h.Run("setsid -f " + serve + " >/dev/null 2>&1")
	}
	check(`node: {ready: {request: GET /}, ready_timeout: 1m}
attach: {nodes: [{host: a, address: "198.19.0.1:8080"}, {host: b, address: "198.19.0.2:8080"}], pids: pgrep -f http.server, start: ` + serve + "}")
}
