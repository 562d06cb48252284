package resource

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// MemoryLimit gives a node less memory. The kernel first drops its page cache, and then kills its processes.
func MemoryLimit() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "memory_limit",
			Summary: "limit the memory of one node, up to the OOM killer; a killed node is restarted on its own data",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to limit"),
				{
					Name: "limit", Default: "25%", Range: "a size from 1MiB to 1024GiB such as 64MiB, or 1% to 1000%",
					Help: "for all its processes and their page cache; a percentage refers to their use when the fault begins",
				},
				mayExitParam("true", "whether the OOM killer may end the node; with false, it must live within the limit"),
				fault.DurationParam("for", "500ms", "how long the limit holds"),
			},
			Requirements: []string{"a writable cgroup with the memory controller"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        cgroupNeeds(lab.Signals),
		},
		Variants: []string{"", "limit=50%", "limit=90%"},
		New: func(p *fault.Params) fault.Injector {
			m := memoryLimit{node: p.Node("node"), mayExit: p.Bool("may_exit")}
			if m.bytes, m.percent = parseLimit(p.Text("limit")); m.bytes == 0 && m.percent == 0 {
				p.Reject("limit", limitProblem(p.Text("limit")))
			}
			return m
		},
		Programs: cgroupPrograms(),
	}
}

func limitProblem(text string) string {
	switch {
	case strings.Trim(text, "0123456789.") == "":
		return "has no unit"
	case strings.Contains(text, ".") && strings.HasSuffix(text, "%"):
		return "is not a whole percentage"
	}
	return "is not accepted"
}

// parseLimit returns a size or a percentage, or neither. As in Docker and Kubernetes, 64m and 64Mi are 64MiB.
func parseLimit(text string) (bytes, percent int64) {
	parts := regexp.MustCompile(`^([0-9]{1,13}(?:\.[0-9]+)?) ?(%|[kmg](?:i?b|i)?|b?)$`).FindStringSubmatch(strings.ToLower(text))
	if parts == nil {
		return 0, 0
	}
	number, _ := strconv.ParseFloat(parts[1], 64) // the pattern has checked it
	if parts[2] == "%" {
		if number < 1 || number > 1000 || number != math.Trunc(number) {
			return 0, 0
		}
		return 0, int64(number)
	}
	unit, isDecimal := strings.CutSuffix(parts[2], "b")
	base := 1024.0
	if isDecimal && !strings.HasSuffix(unit, "i") {
		base = 1000
	}
	number *= map[string]float64{"": 1, "k": base, "m": base * base, "g": base * base * base}[strings.TrimSuffix(unit, "i")]
	if number < 1e6 || number > 1<<40 {
		return 0, 0
	}
	return int64(number), 0
}

type memoryLimit struct {
	node           fault.NodeChoice
	bytes, percent int64 // one of them is 0
	mayExit        bool
	groups         []*nodeGroup // by node
}

// Preflight implements fault.Preflighter.
func (memoryLimit) Preflight(ctx context.Context, host lab.Host) error {
	return checkCgroups(ctx, host, cgroup.Memory, feature.LimitMemory)
}

// Prepare implements fault.Preparer.
func (m memoryLimit) Prepare(_ context.Context, s fault.Setup) (_ fault.Injector, err error) {
	m.groups, err = prepareGroups(s, m.node, cgroup.Memory)
	return m, err
}

// tightenInterval is the time between two attempts to lower a limit that cgroup v1 has refused.
const tightenInterval = 20 * time.Millisecond

// Inject returns once the limit holds.
func (m memoryLimit) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, group, err := selectGroup(t, m.node, m.groups)
	if err == nil {
		err = n.CheckAlive() // the limit may depend on its use
	}
	if err != nil {
		return nil, err
	}
	use, err := group.MemoryUse()
	if err != nil {
		return nil, fmt.Errorf("read the memory of %v: %w", n, err)
	}
	own := group.Limit(cgroup.Memory) // a container may have one
	wanted := min(m.bytes+use*m.percent/100, own)
	hitsBefore, killsBefore := group.MemoryEvents()
	lift := func(context.Context) error {
		if own == cgroup.Unlimited {
			return group.Lift(cgroup.Memory)
		}
		_, err := group.LimitMemory(own)
		return err
	}
	limit, err := group.LimitMemory(wanted)
	if err != nil {
		return nil, t.Abort(ctx, []int{n.Number}, fmt.Errorf("limit the memory of %v: %w", n, err), lift)
	}
	stopTightening := repeat(tightenInterval, func() {
		if _, kills := group.MemoryEvents(); limit > wanted && kills == killsBefore {
			if lower, err := group.LimitMemory(wanted); err == nil { // else the earlier limit holds
				limit = lower
			}
		}
	})
	w := history.FaultWindow{
		Effective: wanted < use || !m.mayExit, Reason: "the node never reached the limit: choose a lower one, or may_exit=false to test that it stays below",
		Nodes: []int{n.Number}, Facts: map[string]int64{"used_bytes": use, "limit_bytes": wanted},
	}
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		stopTightening()
		if err := lift(ctx); err != nil {
			return err
		}
		hits, kills := group.MemoryEvents()
		if w.Facts["limit_hits"], w.Facts["enforced_bytes"] = hits-hitsBefore, limit; hits == hitsBefore {
			return nil // a kill is then that of the host
		}
		w.Effective, w.Facts[history.OOMKills] = true, kills-killsBefore
		if w.Starved = m.mayExit && kills > killsBefore; w.Starved {
			return endRest(ctx, n)
		}
		return nil
	}), nil
}

// endRest ends the processes that the OOM killer has left, as systemd and Kubernetes do. A wrapper without its server is no node.
func endRest(ctx context.Context, n fault.Node) error {
	_, err := n.Shutdown(ctx, syscall.SIGKILL, 0)
	if !errors.Is(err, fault.ErrNodeExited) {
		return err
	}
	if !wait.For(ctx, n.Process.Exited()) {
		return context.Cause(ctx)
	}
	return nil
}
