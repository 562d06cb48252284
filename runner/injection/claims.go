package injection

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// evidence holds the facts against which the claims of a fault are checked.
type evidence struct {
	*witness
	first, last observation // after Inject, and before Heal
	returnedAt  time.Time   // from Inject
}

// verdict is a window of which the refuted claims are being removed.
type verdict struct {
	history.FaultWindow
	refuted []string
}

func (v *verdict) refute(claim, format string, args ...any) {
	v.refuted = append(v.refuted, fmt.Sprintf("the claim %q is refuted: ", claim)+fmt.Sprintf(format, args...))
}

// verify returns the claims that are true, without times. If there are others, the window is not effective.
func (e *evidence) verify(claim history.FaultWindow) history.FaultWindow {
	v := &verdict{FaultWindow: claim}
	e.verifyNumbers(v)
	e.verifyRestarted(v)
	e.verifyStarved(v)
	e.verifyKilled(v)
	e.verifyDisk(v)
	e.verifyDiskServices(v)
	e.verifyStopped(v)
	e.verifyHeld(v)
	e.verifySeparation(v)
	e.verifyTightness(v)
	switch {
	case len(v.refuted) > 0:
		if !v.Effective && v.Reason != "" {
			v.refuted = append(v.refuted, v.Reason)
		}
		v.Effective, v.Reason = false, strings.Join(v.refuted, "; ")
	case v.Effective:
		v.Reason = ""
	}
	v.Reason, v.Limit = clip.Line(v.Reason, maxText), clip.Line(v.Limit, maxText)
	if !v.Effective {
		v.Reason = cmp.Or(v.Reason, "the fault reported no effect")
	}
	return v.FaultWindow
}

// verifyNumbers also copies the lists, which belong to the fault.
func (e *evidence) verifyNumbers(v *verdict) {
	valid := func(claim string, numbers []int) []int {
		nodes, all := e.validNodes(numbers)
		if !all {
			v.refute(claim, "it names a node that a cluster of %d does not have", len(e.nodes))
		}
		return nodes
	}
	v.Nodes, v.Stopped, v.Isolated = valid("nodes", v.Nodes), valid("stopped", v.Stopped), valid("isolated", v.Isolated)
	if len(v.Groups) > len(e.nodes) {
		v.refute("groups", "there are more groups than nodes")
		v.Groups = nil
	}
	v.Groups = slices.Clone(v.Groups)
	for i, group := range v.Groups {
		v.Groups[i] = valid("groups", group)
	}
	v.Facts = cleanFacts(v.Facts)
}

// awaitKills gives the nodes time to end that a fault says it has killed.
func (e *evidence) awaitKills(ctx context.Context, claim history.FaultWindow) {
	if !claim.Killed {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	nodes, _ := e.validNodes(claim.Nodes)
	for _, node := range nodes {
		wait.For(ctx, e.nodes[node].Process.Exited())
	}
}

// kill returns the end of a node, and why that is no kill by this fault, if it is none.
func (e *evidence) kill(n *node) (exit cluster.Exit, problem string) {
	if !n.hasEnded() {
		return exit, "still runs"
	}
	if exits := n.member.Exits(); len(exits) > 0 {
		exit = exits[len(exits)-1]
	}
	switch {
	case n.ran && exit.Killed && n.received().sent:
		return exit, ""
	case !n.ran || exit.At.Before(e.startedAt):
		return exit, "had ended before"
	case exit.OutOfMemory:
		return exit, "ran out of memory"
	case !isKillStatus(exit.Status):
		return exit, "crashed with " + exit.Status
	case exit.At.After(e.returnedAt):
		return exit, "ended after the injection"
	}
	return exit, ""
}

// isKillStatus accepts a clean exit, and SIGINT, SIGKILL and SIGTERM, also as a wrapper script reports them.
func isKillStatus(status string) bool {
	return slices.Contains([]string{
		"exit status 0", "signal: interrupt", "signal: killed", "signal: terminated", "exit status 130", "exit status 137", "exit status 143",
	}, status)
}

// verifyKilled keeps the nodes that were killed, because they must be restarted.
func (e *evidence) verifyKilled(v *verdict) {
	var killed []int
	for i, n := range e.nodes {
		isClaimed := v.Killed && slices.Contains(v.Nodes, i)
		if !isClaimed && (!n.received().sent || (v.Restarted || v.Starved) && slices.Contains(v.Nodes, i)) {
			continue
		}
		switch exit, problem := e.kill(n); {
		case problem == "" && isClaimed:
			killed = append(killed, i)
			e.harness.addKill(i, exit)
		case problem == "" && v.DiskFailed && e.harness.shared.PowerCuts(i) > n.powerCuts: // to remount its disk
			e.harness.addKill(i, exit)
		case problem == "":
			v.refuted = append(v.refuted, fmt.Sprintf(`the claim "killed" is missing: the fault has ended node %d`, i))
		case isClaimed:
			v.refute("killed", "node %d %s", i, problem)
		}
	}
	if v.Killed && len(v.Nodes) == 0 {
		v.refute("killed", "it names no node")
	}
	if v.Killed = len(killed) > 0; v.Killed {
		v.Nodes = killed
	}
}

func (e *evidence) verifyDisk(v *verdict) {
	if v.Disk == history.DiskIntact {
		return
	}
	if problem := e.diskProblem(v.FaultWindow); problem != "" {
		v.refute("disk "+clip.Line(string(v.Disk), maxFactName), "%s", problem)
		v.Disk = history.DiskIntact
	}
}

func (e *evidence) diskProblem(w history.FaultWindow) string {
	switch {
	case !slices.Contains([]history.DiskState{history.DiskEmpty, history.DiskReverted, history.DiskCorrupt, history.DiskGone}, w.Disk):
		return "a disk is empty, reverted, corrupt or gone"
	case !w.Killed:
		return "no node was killed"
	case !e.losesDisks, len(w.Nodes) > e.disksLost && w.Disk != history.DiskCorrupt: // a node may refuse damaged files
		return fmt.Sprintf("the fault has declared %d lost disks, not %d", e.disksLost, len(w.Nodes))
	}
	for _, node := range w.Nodes {
		n := e.nodes[node]
		exit, _ := e.kill(n)
		switch {
		case w.Disk == history.DiskEmpty && !n.disk.isEmpty():
			return fmt.Sprintf("the directory of node %d is not empty", node)
		case (w.Disk == history.DiskReverted || w.Disk == history.DiskCorrupt) && !n.disk.changedAfter(exit.At, e.harness.closed):
			return fmt.Sprintf("the directory of node %d has not changed since the node ended", node)
		}
	}
	return ""
}

func (e *evidence) verifyDiskServices(v *verdict) {
	var cut int64
	hasFailed := len(v.Nodes) > 0
	for _, node := range v.Nodes {
		hasFailed = hasFailed && (e.hadFailingRule(node) || e.first.diskFailed[node] || e.last.diskFailed[node])
		if e.harness.shared.PowerCuts(node) > e.nodes[node].powerCuts {
			cut++
		}
	}
	if v.DiskFailed && !hasFailed {
		v.refute("disk_failed", "no error was seen on a disk of nodes %v", v.Nodes)
		v.DiskFailed = false
	}
	if v.Facts[history.DisksCut] > cut {
		v.refute(history.DisksCut, "%d disks of nodes %v have lost power", cut, v.Nodes)
		delete(v.Facts, history.DisksCut)
	}
}

func (e *evidence) verifyStopped(v *verdict) {
	for _, node := range v.Stopped {
		if !e.first.stopped[node] || !e.last.stopped[node] || e.first.continued[node] != e.last.continued[node] {
			v.refute("stopped", "node %d was not stopped all the time", node)
			v.Stopped = nil
			return
		}
	}
}

func (e *evidence) verifySeparation(v *verdict) {
	if problem := e.separationProblem(alone(v.Isolated)); problem != "" {
		v.refute("isolated", "%s", problem)
		v.Isolated = nil
	}
	if problem := e.separationProblem(v.Groups); problem != "" {
		v.refute("groups", "%s", problem)
		v.Groups = nil
	}
}

// verifyTightness keeps the groups of a fault that has leaked. They prove nothing then, but still excuse.
func (e *evidence) verifyTightness(v *verdict) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.leak != nil {
		v.refuted, v.Reason, v.Isolated = append(v.refuted, "it may have leaked: "+e.leak.Error()), "", nil
	}
}

func (e *evidence) separationProblem(groups [][]int) string {
	lasting := slices.DeleteFunc(slices.Clone(e.first.cuts), func(cut *impairment) bool { return !slices.Contains(e.last.cuts, cut) })
	for _, group := range groups {
		for _, l := range e.border(group) {
			if problem := e.linkProblem(lasting, l); problem != "" {
				return fmt.Sprintf("the link from node %d to node %d %s", l.From, l.To, problem)
			}
		}
	}
	return ""
}

func (e *evidence) linkProblem(lasting []*impairment, l lab.Link) string {
	reaches, isProbed := e.last.reaches[l]
	switch {
	case isCut(lasting, l):
		return ""
	case reaches || e.first.reaches[l]:
		return "was not seen to drop packets"
	case !isProbed:
		return "was not cut all the time; a cut by other means than the target's network must be claimed before the heal"
	}
	return ""
}
