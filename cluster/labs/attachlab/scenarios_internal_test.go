package attachlab

import (
	"context"
	"net/netip"
	"syscall"
	"testing/synctest"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
)

// scenario acts on a started cluster, as a fault does. It ends at the first error.
type scenario func(context.Context, *twoHostCycle)

func scenarios() map[string]scenario {
	return map[string]scenario{
		"survey":      survey,
		"pause":       pause,
		"restart":     func(ctx context.Context, hc *twoHostCycle) { restart(ctx, hc) },
		"partition":   partition,
		"left_frozen": func(_ context.Context, hc *twoHostCycle) { signal(hc, syscall.SIGSTOP) },
		"left_killed": func(_ context.Context, hc *twoHostCycle) { signal(hc, syscall.SIGKILL) },
		"crash":       crash,
	}
}

func survey(ctx context.Context, hc *twoHostCycle) {
	if found, err := hc.lab.Processes(ctx, 0); hc.succeeds("list processes", err) {
		hc.want(len(found) == 1 && found[0].Program == "server", "the process is not listed")
	}
	hc.succeeds("check signals", hc.lab.CheckSignals(ctx, 0))
	if rules, err := hc.lab.Rules(ctx, true); hc.succeeds("list rules", err) {
		hc.want(len(rules[0]) > 0 && len(rules[1]) > 0, "a host has no rules")
	}
	for _, c := range hc.target.snapshot().calls {
		hc.want(c.op != "journal" && c.op != "add effect", "the survey has changed the host")
	}
}

func signal(hc *twoHostCycle, sig syscall.Signal) bool {
	if !hc.succeeds("signal", hc.node.Process().Signal(sig)) {
		return false
	}
	state := hc.target.snapshot()
	hc.want(state.isFrozen == (sig == syscall.SIGSTOP), "the node is not "+sig.String())
	hc.want((state.process.PID == 0) == (sig == syscall.SIGKILL), "the node is not "+sig.String())
	return true
}

func pause(_ context.Context, hc *twoHostCycle) {
	if signal(hc, syscall.SIGSTOP) {
		signal(hc, syscall.SIGCONT)
	}
}

func restart(ctx context.Context, hc *twoHostCycle) bool {
	if !hc.succeeds("stop", hc.node.Kill(ctx)) {
		return false
	}
	hc.want(hc.target.snapshot().process.PID == 0 && !hc.node.Running(), "the node runs after Kill")
	if !hc.succeeds("start", hc.node.Start(ctx)) {
		return false
	}
	hc.want(hc.node.Running() && hc.node.Process().PID() == hc.target.snapshot().process.PID, "the lab does not know the new process")
	exits := hc.node.Exits()
	hc.want(len(exits) == 1 && exits[0].Killed, "the stop counts as a crash")
	return true
}

// crash lets the node end by itself after a fault, just before Close.
func crash(_ context.Context, hc *twoHostCycle) {
	if signal(hc, syscall.SIGCONT) {
		hc.target.mu.Lock()
		defer hc.target.mu.Unlock()
		hc.target.endNode()
	}
}

// partition restarts the node while it is cut off, which gives a container a new network.
func partition(ctx context.Context, hc *twoHostCycle) {
	cut, err := hc.lab.Network().Cut(ctx, []lab.Link{{From: 0, To: 1}, {From: 1, To: 0}})
	if !hc.succeeds("cut", err) {
		return
	}
	peer := hc.peer.snapshot()
	isContainer := peer.topology.Container != nil
	_, coversPeerPort := peer.topology.Endpoints[agent.Endpoint{Address: netip.AddrPortFrom(hc.target.address, peerPort)}]
	hc.want(peer.effects == 1 && hc.target.snapshot().effects == 1, "a host lacks the rule")
	hc.want(isContainer || coversPeerPort, "packets to the node's second port pass")
	if packets, err := cut.Packets(ctx); hc.succeeds("count packets", err) {
		hc.want(packets == 2, "the packets of a host are missing")
	}

	hasRestarted := restart(ctx, hc)
	synctest.Wait()
	if hc.succeeds("follow the node", cut.(lab.Watched).Leak()) && hasRestarted && isContainer {
		hc.want(hc.target.snapshot().effects == 2, "the new network lacks the rule")
	}
	if !hc.succeeds("heal", cut.Heal(ctx)) {
		hc.succeeds("heal again", cut.Heal(ctx))
	}
}
