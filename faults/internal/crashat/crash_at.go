// Package crashat has the fault that crashes an unmodified program at a chosen step.
package crashat

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/executable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
)

// Values of parameters.
const (
	endKill     = "kill"
	endPowerCut = "power_cut"
	endResume   = "resume"
	anyCall     = place.AnyCall
	autoWait    = "auto"
)

// Limits of parameters. A hold during a start counts towards the time in which the node must be ready.
const (
	maxHits      = 1_000_000
	maxHold      = time.Minute
	maxStartHold = time.Second
)

// Default waits.
const (
	loadWait  = 2 * time.Second
	startWait = 6 * time.Second
)

// Kind holds a thread at a function or a call on a file, lets the others run, and then ends the node.
func Kind() fault.Kind {
	state := &shared{checkHost: sync.OnceValue(tracer.CheckHost), profiles: map[tracer.Executable]*profile{}}
	return fault.Kind{
		Spec: fault.Spec{
			Name:         "crash_at",
			Summary:      "hold a thread at a function or a file call while the others run, then kill the node",
			Params:       params(),
			Requirements: []string{"ptrace"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        fault.Needs{Lab: []lab.Capability{lab.Signals, lab.LocalProcesses}},
			Steps:        true,
		},
		Variants: slices.Concat(slices.Repeat([]string{"", "", "hold=150ms", "hold=200ms"}, 3), []string{
			"hold=0s", "hold=20ms", "hold=600ms", "hold=1.2s", "hold=1s,end=resume", "end=power_cut",
			"call=sync,n=2,hold=20ms", "call=rename,hold=20ms,wait=1s", "call=unlink,hold=20ms,wait=1s", "during=start,hold=0s",
		}),
		Weight:  fault.Intensive,
		Tactics: tactics(),
		Widest:  []string{"hold=0s"}, // it sees all changes and messages
		New:     func(p *fault.Params) fault.Injector { return parse(p, state) },
	}
}

func params() []fault.Param {
	return slices.Concat([]fault.Param{
		fault.NodeParam("node", "any", "the node to crash"),
		{Name: "function", Range: "a name or its end, up to 1000 bytes", Help: "the function; without it and a call, one that runs is drawn"},
		{
			Name: "call", Range: "open, write, sync, rename, unlink, truncate, several such as sync+rename, any or send",
			Help: "the call on a file in the node's directory; send is a message while the file is not synced",
		},
		{Name: "when", Default: "before", Range: "before or after", Help: "whether the thread is held before or after the call"},
	}, place.FileParams(), []fault.Param{
		{Name: "n", Default: "1", Range: "a number from 1 to 1000000", Help: "which entry of the function or which call is held"},
		{Name: "hold", Default: "300ms", Range: "a duration from 0s to 1m", Help: "how long the other threads run on"},
		{Name: "end", Default: endKill, Range: "kill, power_cut or resume", Help: "how the hold ends"},
		{Name: "torn", Default: "false", Range: "true, false or appends", Help: "as for power_cut, with end=power_cut"},
	}, place.PhaseParams(), []fault.Param{
		{Name: "wait", Default: autoWait, Range: "auto, or a duration from 1ms to 10m", Help: "how long to wait for it; auto is 2s, or 6s for a start"},
		fault.DownParam(),
	})
}

// tactics prefer the crashes that leave new contents in the files. For a kill, every step but a sync does that. For a power cut, a sync
// does, and a rename reveals a missing sync. A hold lets other threads acknowledge data that the held one has not stored yet.
func tactics() []fault.Tactic {
	return []fault.Tactic{
		{
			Target: fault.OnStep, Params: "call=any,when=after", Variants: []string{"hold=0s", "hold=150ms"},
			BestAt: []string{filecall.Rename, filecall.Open, filecall.Unlink, filecall.Truncate, filecall.Write},
		},
		{
			Target: fault.OnStep, Params: "call=any,end=power_cut", Variants: []string{"hold=150ms,torn=appends", "hold=150ms", "hold=0s,torn=true"},
			BestAt: []string{filecall.Sync},
		},
		{
			Target: fault.OnStep, Params: "call=any,when=after,end=power_cut", Variants: []string{"hold=50ms", "hold=0s,torn=appends", "hold=0s"},
			BestAt: []string{filecall.Sync, filecall.Rename},
		},
		{Target: fault.OnStep, Params: "call=any", Variants: []string{"hold=300ms", "hold=0s"}},
		{
			Target: fault.OnUnsyncedSend, Params: "call=send,when=after,end=power_cut", Variants: []string{"hold=0s", "hold=0s", "hold=50ms"},
			BestAt: []string{filecall.Send},
		},
		{Target: fault.OnFunction, Variants: []string{"hold=200ms", "hold=20ms", "hold=1s,end=resume"}},
	}
}

// shared is the state that the injections of one process have in common.
type shared struct {
	checkHost func() error
	programs  executable.Cache

	mu       sync.Mutex // guards profiles
	profiles map[tracer.Executable]*profile
}

// profileOf lets later injections and clusters build on the earlier ones.
func (s *shared) profileOf(p *executable.Program) *profile {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.profiles[p.ID] == nil {
		s.profiles[p.ID] = newProfile(p.Own)
	}
	return s.profiles[p.ID]
}

type crashAt struct {
	place.Place
	node           fault.NodeChoice
	function, call string
	n              int
	hold, wait     time.Duration
	end            string
	torn           string
	isAfter        bool
	shared         *shared

	// By node, once prepared:
	disks []*fault.Disk
	hooks []*callhook.Node
}

func parse(p *fault.Params, state *shared) crashAt {
	c := crashAt{
		node: p.Node("node"), function: p.Text("function"), call: readCall(p), isAfter: p.Choice("when", "before", "after") == "after",
		n: p.Number("n", 1, maxHits), hold: p.DurationWithin("hold", 0, maxHold), wait: loadWait,
		end: p.Choice("end", endKill, endPowerCut, endResume), torn: p.Choice("torn", "true", "false", "appends"),
		Place: place.Read(p), shared: state,
	}
	if p.Text("wait") != autoWait {
		c.wait = p.Duration("wait")
	} else if c.RestartsNode() {
		c.wait = startWait
	}
	for _, name := range []string{"function", "call", "when", "n", "torn", "wait"} {
		p.OmitDefault(name)
	}
	for _, rule := range []struct {
		isBroken           bool
		parameter, problem string
	}{
		{len(c.function) > executable.MaxName, "function", "is too long"},
		{c.function != "" && c.call != "", "function", "cannot be combined with call"},
		{c.Files.Pattern != filecall.AnyFile && c.call == "", "file", "needs the parameter call"},
		{c.n > 1 && c.isBlind(), "n", "needs the parameter function or call"},
		{c.RestartsNode() && c.end == endResume, "end", "cannot be combined with during=" + c.During},
		{c.isAfter && c.call == "", "when", "needs the parameter call"},
		{c.During == place.CatchUp && c.function != "", "function", "cannot be combined with during=catch-up"},
		{c.isTorn() && (c.end != endPowerCut || c.RestartsNode()), "torn", "needs end=power_cut and during=load"},
		{c.RestartsNode() && c.hold > maxStartHold, "hold", fmt.Sprintf("is longer than the %v that during=%s allows", maxStartHold, c.During)},
	} {
		if rule.isBroken {
			p.Reject(rule.parameter, rule.problem)
		}
	}
	return c
}

func (c crashAt) isBlind() bool { return c.function == "" && c.call == "" }

func (c crashAt) isTorn() bool { return c.torn == "true" || c.torn == "appends" }

// NeedsData reports whether the fault tests nothing on a node without files. The search asks for it.
func (c crashAt) NeedsData() bool { return c.call != "" || c.end == endPowerCut }

// Soften implements fault.Softener.
func (c crashAt) Soften() (param, value string, milder fault.Injector) {
	if !c.isTorn() {
		return "", "", nil
	}
	c.torn = strconv.FormatBool(c.torn == "appends")
	return "torn", c.torn, c
}

func callsOf(value string) []string {
	calls, _ := place.Calls(value, filecall.Changes()) // send is not among them
	return calls
}

func readCall(p *fault.Params) string {
	text := p.Text("call")
	if _, ok := place.Calls(text, filecall.Changes()); ok {
		return text
	}
	return p.Choice("call", append(filecall.Changes(), anyCall, filecall.Send, "")...)
}

// maxOccurrences is how many calls of one kind OtherSteps expects in one update of a file, such as two renames around a backup.
const maxOccurrences = 3

// OtherSteps returns, for each call, the parameters for its occurrences on the file and on those that are named after it, such as a
// temporary copy. A replay tries them if a fix has removed the step that was hit. A Go function may have moved to another package.
func (c crashAt) OtherSteps() [][]map[string]string {
	if _, name, hasPackage := strings.Cut(path.Base(c.function), "."); hasPackage && strings.Contains(c.function, "/") {
		return [][]map[string]string{{{"function": name}}}
	}
	if c.call == "" {
		return nil
	}
	dir, name := path.Split(c.Files.Pattern)
	stem, _, _ := strings.Cut(strings.TrimLeft(name, ".*"), ".")
	files := dir + strings.ReplaceAll("*"+stem+"*", "**", "*")
	var steps [][]map[string]string
	for _, call := range callsOf(anyCall) {
		var occurrences []map[string]string
		for n := 1; n <= maxOccurrences; n++ {
			if call != c.call || files != c.Files.Pattern || n != c.n {
				occurrences = append(occurrences, map[string]string{"call": call, "file": files, "wildcard": "any", "n": strconv.Itoa(n)})
			}
		}
		steps = append(steps, occurrences)
	}
	return steps
}

// Preflight implements fault.Preflighter.
func (c crashAt) Preflight(ctx context.Context, host lab.Host) error {
	if arch := host.Architecture(); c.function != "" && arch != "amd64" {
		return &fault.UnsupportedError{Reason: "functions can be traced on amd64 only, and this host is " + arch, Remedy: "give a call instead"}
	}
	if err := c.shared.checkHost(); err != nil {
		return &fault.UnsupportedError{
			Reason: fmt.Sprintf("this host forbids tracing: %v", err),
			Remedy: "check kernel.yama.ptrace_scope, start a container with --cap-add SYS_PTRACE, and do not trace chaosctl itself",
		}
	}
	if err := feature.Require(ctx, host, feature.TraceCalls); err != nil {
		return err
	}
	if c.end != endPowerCut {
		return nil
	}
	return nodedisk.Require(ctx, host)
}

// Prepare implements fault.Preparer.
func (c crashAt) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	c.hooks = place.Hooks(s, c.node.CanBe)
	for _, hook := range c.hooks {
		if hook != nil && c.function == "" {
			hook.Include(callhook.Needs(c.task())...)
		}
	}
	if c.end == endPowerCut {
		c.disks, err = s.Disks(ctx, c.node.CanBe)
	}
	return c, err
}
