package crashat

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/executable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/internal/linux/symbols"
)

// plan says where one injection holds a thread.
type plan struct {
	task      tracer.Task
	goal      string // in words
	functions symbols.Table
	draw      *draw             // nil if the place is known
	drawn     map[string]string // the parameters of a known place that the user did not give
}

// maxStartCalls bounds the drawn call of a start. Most programs make only a few.
const maxStartCalls = 8

func (c crashAt) newPlan(t fault.Target, n fault.Node, hook *callhook.Node) (plan, error) {
	pids, err := n.Process.PIDs()
	if errors.Is(err, os.ErrProcessDone) {
		err = fault.ErrNodeExited
	}
	if err != nil {
		return plan{}, err
	}
	var p plan
	if c.isBlind() {
		c, p.drawn = c.withEarlyChoice(t)
	}
	if counted := t.Drawn("call"); c.call == anyCall && strings.Contains(counted, "+") { // a replay counts the calls that its record lists
		c.call = counted
		p.drawn = map[string]string{"call": c.call, "n": strconv.Itoa(c.n)}
	}
	p.task = c.task()
	p.task.Dir = n.Dir
	p.task.Processes = tracer.Identify(pids)
	needsTracer := c.function != "" || !hook.CanListen(p.task)
	if needsTracer && tracer.TraceEachOther(pids) { // tracing its start would make that fail
		return plan{}, missError("cannot be traced: " + tracer.OtherTracer)
	}
	switch {
	case c.call != "":
		p.goal = fmt.Sprintf("call %s on %s", c.call, c.Files.Pattern)
	case c.function != "":
		err = p.findFunction(c, pids)
	default:
		program := c.shared.programs.Main(pids)
		p.goal = "one of its functions or a call on a file"
		p.functions = program.Own
		p.task.Executable = program.ID
		var points tracer.Points
		p.draw, points = newDraw(c.shared.profileOf(program), t.Rand, c.wait)
		p.task.Hold = points.Hold
		p.task.Watch = points.Watch
		p.task.Calls = points.Calls
		p.task.StopsOthers = false // the tracer would need stops at all calls for that
	}
	if c.n > 1 {
		p.goal += fmt.Sprintf(" %d times", c.n)
	}
	return p, err
}

// task returns the part of a task that follows from the parameters.
func (c crashAt) task() tracer.Task {
	task := tracer.Task{Skip: c.n - 1, HoldsAfter: c.isAfter}
	task.Files = c.Files
	task.AwaitsSend = c.During == place.CatchUp
	if c.function == "" {
		task.ReportsSend = c.During == place.Start
		task.StopsOthers = c.hold == 0 && c.end != endResume
	}
	if c.call != "" {
		task.Calls = callsOf(c.call)
	}
	return task
}

// withEarlyChoice sets the place of a blind fault if that needs no profile: during a start, and in a replay.
func (c crashAt) withEarlyChoice(t fault.Target) (_ crashAt, drawn map[string]string) {
	switch {
	case c.RestartsNode():
		c.call, c.n = anyCall, 1+t.Rand.IntN(1+t.Rand.IntN(maxStartCalls))
		return c, map[string]string{"call": c.call, "n": strconv.Itoa(c.n)}
	case t.Drawn("function") != "":
		c.function = t.Drawn("function")
		return c, map[string]string{"function": c.function}
	case t.Drawn("call") != "":
		c.call, c.Files.Pattern = t.Drawn("call"), t.Drawn("file")
		return c, map[string]string{"call": c.call, "file": c.Files.Pattern}
	}
	return c, nil
}

// findFunction takes the first program of the node that has the function.
func (p *plan) findFunction(c crashAt, pids []int) error {
	servers, others := executable.SplitServers(pids)
	var problem error
	for program := range c.shared.programs.Of(slices.Concat(servers, others)) {
		found, err := program.All.Find(c.function)
		if err == nil && c.n > 1 && len(executable.Addresses(found)) > tracer.MaxCounted {
			err = fmt.Errorf("has %d instances, but n can count the entries of only %d", len(found), tracer.MaxCounted)
		}
		if err == nil {
			p.goal, p.functions = "function "+found[0].Name, found
			p.task.Executable = program.ID
			p.task.Hold = executable.Addresses(found)
			return nil
		}
		problem = cmp.Or(problem, program.Err, err)
	}
	switch {
	case problem == nil:
		return fault.ErrNodeExited
	case p.drawn != nil || len(servers) == 0: // the program has changed, or a wrapper has not started it yet
		return missError(fmt.Sprintf("cannot be held: the function %s %v", c.function, problem))
	}
	return &fault.ParameterError{Parameter: "function", Problem: problem.Error()}
}

// importDirs matches the import path of a Go function, which would fill a line of a timeline. The second group begins with its package.
var importDirs = regexp.MustCompile(`^([\w.~-]+/)+?([\w.~-]+/v\d+\.|[\w%~-]+\.[^/]*$)`)

// record describes a hit, and returns the parameters that repeat it.
func (p *plan) record(hit tracer.Hit) (point string, drawn map[string]string) {
	point = hit.Call + " of " + hit.File
	if hit.Call == filecall.Send {
		point = "send with unsynced " + hit.File
	}
	if p.task.HoldsAfter {
		point = "end of " + point
	}
	drawn = map[string]string{"call": hit.Call, "file": filecall.Pattern(hit.File)}
	if i := slices.IndexFunc(p.functions, func(f symbols.Function) bool { return f.Address == hit.Function }); i >= 0 {
		point, drawn = "function "+importDirs.ReplaceAllString(p.functions[i].Name, "$2"), map[string]string{"function": p.functions[i].Name}
	}
	if p.draw == nil {
		isFirstCall := p.drawn == nil && p.task.Calls != nil && p.task.Skip == 0
		if isFirstCall { // the user's parameters may fit several calls and files
			return point, drawn
		}
		return point, p.drawn
	}
	p.draw.profile.addTry(hit.Function)
	return point, drawn
}
