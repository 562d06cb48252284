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
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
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
				for _, c := range runTwoHostCycle(t, node, scenario, failure{}) {
					runTwoHostCycle(t, node, scenario, failure{call: c})
					runTwoHostCycle(t, node, scenario, failure{call: c, breaksConnection: true})
				}
			})
		}
	}
}

// twoHostCycle is one cycle on two hosts. The faults and the failure hit the first.
type twoHostCycle struct {
	t            *testing.T
	target, peer *fakeAgent
	lab          *attachedLab
	node         lab.Node // on target
}

// runTwoHostCycle returns the calls that the first host has got.
func runTwoHostCycle(t *testing.T, like attach.Node, play scenario, fails failure) (calls []call) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		hc := &twoHostCycle{t: t, target: newFakeAgent("192.0.2.1", fails), peer: newFakeAgent("192.0.2.2", failure{})}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		opened, err := open(ctx, hc.service(like), agent.Options{}, hc.connect)
		if !hc.succeeds("open", err) {
			return
		}
		hc.lab = opened.(*attachedLab)
		hc.runCluster(ctx, play)
		if hc.succeeds("close the lab", hc.lab.Close()) && hc.lab.Err() == nil {
			hc.want(fails.op != "end", "the lab hides that its host has not healed")
		}
		hc.want(!hc.target.snapshot().wasUnguarded, "the node was ended without a journal entry")
		calls = hc.target.snapshot().calls
	})
	return calls
}

func (hc *twoHostCycle) service(like attach.Node) *attach.Service {
	service := &attach.Service{}
	for _, f := range []*fakeAgent{hc.target, hc.peer} {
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

func (hc *twoHostCycle) connect(ctx context.Context, _ *attach.Service, _ agent.Options) ([]*agent.Agent, error) {
	target, err := hc.target.connect(ctx)
	if err != nil {
		return nil, err
	}
	peer, err := hc.peer.connect(ctx)
	return []*agent.Agent{target, peer}, err
}

// readyServer is the adapter of a service whose nodes are ready at once.
type readyServer struct{ attach.Server }

func (readyServer) Attached() *attach.Service                       { return &attach.Service{} }
func (readyServer) Ready(context.Context, cluster.NodeConfig) error { return nil }

func (hc *twoHostCycle) runCluster(ctx context.Context, play scenario) {
	c, err := hc.lab.NewCluster(readyServer{}, []cluster.NodeConfig{{Index: 0}, {Index: 1}}, hc.t.TempDir())
	if err != nil {
		hc.t.Fatal(err)
	}
	hc.node = c.Nodes()[0]
	starting, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	hasStarted := hc.succeeds("start the cluster", c.Start(starting))
	if hasStarted {
		hc.checkClaims()
		play(ctx, hc)
	}
	if hc.succeeds("close the cluster", c.Close(ctx)) && hc.lab.Err() == nil { // a lost host heals itself
		state := hc.target.snapshot()
		hc.want(state.process.PID != 0, "Close has left the node down")
		hc.want(!state.isFrozen, "Close has left the node frozen")
		hc.want(state.effects == 0, "a rule is left")
	}
	peer := hc.peer.snapshot()
	hc.want(peer.process.PID == 100 && peer.effects == 0, "the other host is not as it was")
	if hasStarted {
		hc.checkLog()
	}
}

func (hc *twoHostCycle) checkClaims() {
	coversPeerPort := func(name string) bool {
		return strings.HasPrefix(name, "container ") || strings.HasSuffix(name, fmt.Sprint(":", peerPort))
	}
	hc.want(slices.ContainsFunc(hc.target.snapshot().claims, coversPeerPort), "another run could attach to the node's second port")
}

func (hc *twoHostCycle) checkLog() {
	log, err := hc.node.Log()
	if hc.succeeds("read the log", err) && hc.lab.Err() == nil {
		text, _ := io.ReadAll(log)
		hc.want(string(text) == logText, "the log lacks the node's panic")
	}
}

// succeeds reports whether a step had no error. An error must name the failure of the agent, so that nobody blames the service.
func (hc *twoHostCycle) succeeds(step string, err error) bool {
	hc.t.Helper()
	if err == nil {
		return true
	}
	_, isLost := errors.AsType[*agent.LostError](err)
	namesCause := isLost || strings.Contains(err.Error(), errInjected.Error()) || strings.Contains(err.Error(), "the connection has broken")
	hc.want(namesCause, fmt.Sprintf("%s: the error hides its cause: %v", step, err))
	return false
}

func (hc *twoHostCycle) want(holds bool, otherwise string) {
	hc.t.Helper()
	if !holds {
		hc.t.Errorf("with the failure %+v: %s", hc.target.failure, otherwise)
	}
}
