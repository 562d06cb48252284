package attachlab

import (
	"context"
	"net/netip"
	"syscall"
	"testing/synctest"

	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
)

// scenario acts on a started cluster, as a fault does. It ends at the first error.
type scenario func(context.Context, *trial)

func scenarios() map[string]scenario {
	return map[string]scenario{
		"survey":      survey,
		"pause":       pause,
		"restart":     func(ctx context.Context, tr *trial) { restart(ctx, tr) },
		"partition":   partition,
		"left_frozen": func(_ context.Context, tr *trial) { signal(tr, syscall.SIGSTOP) },
		"left_killed": func(_ context.Context, tr *trial) { signal(tr, syscall.SIGKILL) },
		"crash":       crash,
	}
}

func survey(ctx context.Context, tr *trial) {
	if found, err := tr.lab.Processes(ctx, 0); tr.succeeds("list processes", err) {
		tr.want(len(found) == 1 && found[0].Program == "server", "the process is not listed")
	}
	tr.succeeds("check signals", tr.lab.CheckSignals(ctx, 0))
	if rules, err := tr.lab.Rules(ctx, true); tr.succeeds("list rules", err) {
		tr.want(len(rules[0]) > 0 && len(rules[1]) > 0, "a host has no rules")
	}
	for _, c := range tr.target.snapshot().calls {
		tr.want(c.op != "journal" && c.op != "add effect", "the survey has changed the host")
	}
}

func signal(tr *trial, sig syscall.Signal) bool {
	if !tr.succeeds("signal", tr.node.Process().Signal(sig)) {
		return false
	}
	state := tr.target.snapshot()
	tr.want(state.isFrozen == (sig == syscall.SIGSTOP), "the node is not "+sig.String())
	tr.want((state.process.PID == 0) == (sig == syscall.SIGKILL), "the node is not "+sig.String())
	return true
}

func pause(_ context.Context, tr *trial) {
	if signal(tr, syscall.SIGSTOP) {
		signal(tr, syscall.SIGCONT)
	}
}

func restart(ctx context.Context, tr *trial) bool {
	if !tr.succeeds("stop", tr.node.Kill(ctx)) {
		return false
	}
	tr.want(tr.target.snapshot().process.PID == 0 && !tr.node.Running(), "the node runs after Kill")
	if !tr.succeeds("start", tr.node.Start(ctx)) {
		return false
	}
	tr.want(tr.node.Running() && tr.node.Process().PID() == tr.target.snapshot().process.PID, "the lab does not know the new process")
	exits := tr.node.Exits()
	tr.want(len(exits) == 1 && exits[0].Killed, "the stop counts as a crash")
	return true
}

// crash lets the node end by itself after a fault, just before Close.
func crash(_ context.Context, tr *trial) {
	if signal(tr, syscall.SIGCONT) {
		tr.target.mu.Lock()
		defer tr.target.mu.Unlock()
		tr.target.endNode()
	}
}

// partition restarts the node while it is cut off, which gives a container a new network.
func partition(ctx context.Context, tr *trial) {
	cut, err := tr.lab.Network().Cut(ctx, []lab.Link{{From: 0, To: 1}, {From: 1, To: 0}})
	if !tr.succeeds("cut", err) {
		return
	}
	peer := tr.peer.snapshot()
	isContainer := peer.topology.Container != nil
	_, coversPeerPort := peer.topology.Endpoints[agent.Endpoint{Address: netip.AddrPortFrom(tr.target.address, peerPort)}]
	tr.want(peer.effects == 1 && tr.target.snapshot().effects == 1, "a host lacks the rule")
	tr.want(isContainer || coversPeerPort, "packets to the node's second port pass")
	if packets, err := cut.Packets(ctx); tr.succeeds("count packets", err) {
		tr.want(packets == 2, "the packets of a host are missing")
	}

	hasRestarted := restart(ctx, tr)
	synctest.Wait()
	if tr.succeeds("follow the node", cut.(lab.Watched).Leak()) && hasRestarted && isContainer {
		tr.want(tr.target.snapshot().effects == 2, "the new network lacks the rule")
	}
	if !tr.succeeds("heal", cut.Heal(ctx)) {
		tr.succeeds("heal again", cut.Heal(ctx))
	}
}
