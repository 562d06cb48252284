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

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/tracer"
	"chaosctl/internal/sys/simdisk"
)

// Values of parameters.
const (
	endKill     = "kill"
	endPowerCut = "power_cut"
	endResume   = "resume"
	anyCall     = "any"
	autoWait    = "auto"
	anyFile     = "*"
)

// Limits of parameters. A hold during a start counts towards the time in which the node must be ready.
const (
	maxHits      = 1_000_000
	maxHold      = time.Minute
	maxStartHold = time.Second
	maxName      = 1000
)

// Default waits. A start makes thousands of system calls, and each stops for the tracer.
const (
	loadWait  = 2 * time.Second
	startWait = 6 * time.Second
)

// Kind holds a thread at a function or a call on a file, lets the others run, and then ends the node.
func Kind() fault.Kind {
	state := &shared{checkHost: sync.OnceValue(tracer.CheckHost)}
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "crash_at",
			Summary: "hold a thread at a function or a file call while the others run, then kill the node",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to crash"),
				{Name: "function", Range: "a name or its end, up to 1000 bytes", Help: "the function; without it and a call, one that runs is drawn"},
				{Name: "call", Range: "sync, rename, unlink, truncate or any", Help: "the call on a file in the node's directory"},
				{Name: "file", Default: anyFile, Range: "a pattern such as *.wal or snap/*", Help: "the files on which the call counts"},
				{Name: "n", Default: "1", Range: "a number from 1 to 1000000", Help: "which entry of the function or which call is held"},
				{Name: "hold", Default: "300ms", Range: "a duration from 0s to 1m", Help: "how long the other threads run on"},
				{Name: "end", Default: endKill, Range: "kill, power_cut or resume", Help: "how the hold ends"},
				{Name: "during", Default: "load", Range: "load or start", Help: "start restarts the node, and catches it before it is ready"},
				{Name: "wait", Default: autoWait, Range: "auto, or a duration from 1ms to 10m", Help: "how long to wait for it; auto is 2s, or 6s for a start"},
				fault.DownParam(),
			},
			Requirements: []string{"ptrace"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        fault.Needs{Lab: []lab.Capability{lab.Signals, lab.LocalProcesses}},
			Steps:        true,
		},
		Programs: append(tracer.Programs(), fault.DiskProgram()),
		Variants: slices.Concat(slices.Repeat([]string{"", "", "hold=150ms", "hold=200ms"}, 3), []string{
			"hold=0s", "hold=20ms", "hold=600ms", "hold=1.2s", "hold=1s,end=resume", "end=power_cut",
			"call=sync,n=2,hold=20ms", "call=rename,hold=20ms,wait=1s", "call=unlink,hold=20ms,wait=1s", "during=start,hold=0s",
		}),
		New: func(p *fault.Params) fault.Injector { return parse(p, state) },
	}
}

// shared is the state that the injections of one process have in common.
type shared struct {
	checkHost func() error
	programs  programCache
}

type crashAt struct {
	node                 fault.NodeChoice
	function, call, file string
	n                    int
	hold, wait           time.Duration
	end                  string
	isAtStart            bool
	shared               *shared

	// By node, once prepared:
	disks []*fault.Disk
	gates []gateSlot
}

func parse(p *fault.Params, state *shared) crashAt {
	c := crashAt{
		node: p.Node("node"), function: p.Text("function"), call: p.Choice("call", append(callsOf(anyCall), anyCall, "")...), file: p.Text("file"),
		n: p.Number("n", 1, maxHits), hold: p.DurationWithin("hold", 0, maxHold), wait: loadWait,
		end: p.Choice("end", endKill, endPowerCut, endResume), isAtStart: p.Choice("during", "load", "start") == "start", shared: state,
	}
	if p.Text("wait") != autoWait {
		c.wait = p.Duration("wait")
	} else if c.isAtStart {
		c.wait = startWait
	}
	for _, name := range []string{"function", "call", "file", "n", "during", "wait"} {
		p.OmitDefault(name)
	}
	_, badPattern := path.Match(c.file, "")
	for _, rule := range []struct {
		isBroken           bool
		parameter, problem string
	}{
		{len(c.function) > maxName, "function", "is too long"},
		{c.function != "" && c.call != "", "function", "cannot be combined with call"},
		{badPattern != nil || c.file == "", "file", "is not a pattern"},
		{path.IsAbs(c.file), "file", "is not relative to the node's directory"},
		{c.file != anyFile && c.call == "", "file", "needs the parameter call"},
		{c.n > 1 && c.isBlind(), "n", "needs the parameter function or call"},
		{c.isAtStart && c.end == endResume, "end", "cannot be combined with during=start"},
		{c.isAtStart && c.hold > maxStartHold, "hold", fmt.Sprintf("is longer than the %v that during=start allows", maxStartHold)},
	} {
		if rule.isBroken {
			p.Reject(rule.parameter, rule.problem)
		}
	}
	return c
}

func (c crashAt) isBlind() bool { return c.function == "" && c.call == "" }

func callsOf(name string) []string {
	if name == anyCall {
		return []string{tracer.Sync, tracer.Rename, tracer.Unlink, tracer.Truncate}
	}
	return []string{name}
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
	dir, name := path.Split(c.file)
	stem, _, _ := strings.Cut(strings.TrimLeft(name, ".*"), ".")
	files := dir + strings.ReplaceAll("*"+stem+"*", "**", "*")
	var steps [][]map[string]string
	for _, call := range callsOf(anyCall) {
		var occurrences []map[string]string
		for n := 1; n <= maxOccurrences; n++ {
			if call != c.call || files != c.file || n != c.n {
				occurrences = append(occurrences, map[string]string{"call": call, "file": files, "n": strconv.Itoa(n)})
			}
		}
		steps = append(steps, occurrences)
	}
	return steps
}

// Preflight implements fault.Preflighter.
func (c crashAt) Preflight(_ context.Context, host lab.Host) error {
	if arch := host.Architecture(); c.function != "" && arch != "amd64" {
		return &fault.UnsupportedError{Reason: "functions can be traced on amd64 only, and this host is " + arch, Remedy: "give a call instead"}
	}
	if err := c.shared.checkHost(); err != nil {
		return &fault.UnsupportedError{
			Reason: fmt.Sprintf("this host forbids tracing: %v", err),
			Remedy: "check kernel.yama.ptrace_scope, start a container with --cap-add SYS_PTRACE, and do not trace chaosctl itself",
		}
	}
	if c.end != endPowerCut {
		return nil
	}
	_, err := host.Program(simdisk.MkfsProgram)
	if err == nil {
		err = host.OpenDevice(simdisk.ControlDevice)
	}
	if err != nil {
		return &fault.UnsupportedError{
			Reason: fmt.Sprintf("end=power_cut needs root, loop devices and %s: %v", simdisk.MkfsProgram, err),
			Remedy: "run as root; start a container with --privileged",
		}
	}
	return nil
}

// Prepare implements fault.Preparer.
func (c crashAt) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	if c.isAtStart {
		c.gates, err = gatesOf(s)
	}
	if err == nil && c.end == endPowerCut {
		c.disks, err = s.Disks(ctx, c.node.CanBe)
	}
	return c, err
}
