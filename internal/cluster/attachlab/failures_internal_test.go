package attachlab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/cluster/attach"
)

// TestEachCallFails runs each scenario once to learn its calls to an agent. Then it runs it twice for each call: the agent refuses that
// call, or its connection breaks there. Every step must have its effect, or return an error that names the cause.
func TestEachCallFails(t *testing.T) {
	t.Parallel()
	for kind, node := range map[string]attach.Node{
		"process":      {PIDFile: "pid"},
		"stop_command": {PIDFile: "pid", Stop: []string{"stop"}},
		"container":    {Container: "db", Stop: []string{"stop"}},
	} {
		for name, scenario := range scenarios() {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				for _, c := range runTrial(t, node, scenario, failure{}) {
					runTrial(t, node, scenario, failure{call: c})
					runTrial(t, node, scenario, failure{call: c, breaksConnection: true})
				}
			})
		}
	}
}

// trial is one cycle on two hosts. The faults and the failure hit the first.
type trial struct {
	t            *testing.T
	target, peer *fakeAgent
	lab          *attachedLab
	node         lab.Node // on target
}

// runTrial returns the calls that the first host has got.
func runTrial(t *testing.T, like attach.Node, play scenario, fails failure) (calls []call) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		tr := &trial{t: t, target: newFakeAgent("192.0.2.1", fails), peer: newFakeAgent("192.0.2.2", failure{})}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		opened, err := open(ctx, tr.service(like), agent.Options{}, tr.connect)
		if !tr.succeeds("open", err) {
			return
		}
		tr.lab = opened.(*attachedLab)
		tr.runCluster(ctx, play)
		if tr.succeeds("close the lab", tr.lab.Close()) && tr.lab.Err() == nil {
			tr.want(fails.op != "end", "the lab hides that its host has not healed")
		}
		tr.want(!tr.target.snapshot().wasUnguarded, "the node was ended without a journal entry")
		calls = tr.target.snapshot().calls
	})
	return calls
}

func (tr *trial) service(like attach.Node) *attach.Service {
	service := &attach.Service{}
	for _, f := range []*fakeAgent{tr.target, tr.peer} {
		n := like
		n.Host = f.address.String()
		n.Address = netip.AddrPortFrom(f.address, clientPort).String()
		n.Ports = []int{clientPort}
		n.Start = []string{"start"}
		n.Log = "log"
		service.Nodes = append(service.Nodes, n)
	}
	return service
}

func (tr *trial) connect(ctx context.Context, _ *attach.Service, _ agent.Options) ([]*agent.Agent, error) {
	target, err := tr.target.connect(ctx)
	if err != nil {
		return nil, err
	}
	peer, err := tr.peer.connect(ctx)
	return []*agent.Agent{target, peer}, err
}

// readyServer is the adapter of a service whose nodes are ready at once.
type readyServer struct{ attach.Server }

func (readyServer) Attached() *attach.Service                       { return &attach.Service{} }
func (readyServer) Ready(context.Context, cluster.NodeConfig) error { return nil }

func (tr *trial) runCluster(ctx context.Context, play scenario) {
	c, err := tr.lab.NewCluster(readyServer{}, []cluster.NodeConfig{{Index: 0}, {Index: 1}}, tr.t.TempDir())
	if err != nil {
		tr.t.Fatal(err)
	}
	tr.node = c.Nodes()[0]
	starting, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	hasStarted := tr.succeeds("start the cluster", c.Start(starting))
	if hasStarted {
		tr.checkClaims()
		play(ctx, tr)
	}
	if tr.succeeds("close the cluster", c.Close(ctx)) && tr.lab.Err() == nil { // a lost host heals itself
		state := tr.target.snapshot()
		tr.want(state.process.PID != 0, "Close has left the node down")
		tr.want(!state.isFrozen, "Close has left the node frozen")
		tr.want(state.effects == 0, "a rule is left")
	}
	peer := tr.peer.snapshot()
	tr.want(peer.process.PID == 100 && peer.effects == 0, "the other host is not as it was")
	if hasStarted {
		tr.checkLog()
	}
}

func (tr *trial) checkClaims() {
	coversPeerPort := func(name string) bool {
		return strings.HasPrefix(name, "container ") || strings.HasSuffix(name, fmt.Sprint(":", peerPort))
	}
	tr.want(slices.ContainsFunc(tr.target.snapshot().claims, coversPeerPort), "another run could attach to the node's second port")
}

func (tr *trial) checkLog() {
	log, err := tr.node.Log()
	if tr.succeeds("read the log", err) && tr.lab.Err() == nil {
		text, _ := io.ReadAll(log)
		tr.want(string(text) == logText, "the log lacks the node's panic")
	}
}

// succeeds reports whether a step had no error. An error must name the failure of the agent, so that nobody blames the service.
func (tr *trial) succeeds(step string, err error) bool {
	tr.t.Helper()
	if err == nil {
		return true
	}
	_, isLost := errors.AsType[*agent.LostError](err)
	namesCause := isLost || strings.Contains(err.Error(), errInjected.Error()) || strings.Contains(err.Error(), "the connection has broken")
	tr.want(namesCause, fmt.Sprintf("%s: the error hides its cause: %v", step, err))
	return false
}

func (tr *trial) want(holds bool, otherwise string) {
	tr.t.Helper()
	if !holds {
		tr.t.Errorf("with the failure %+v: %s", tr.target.failure, otherwise)
	}
}
