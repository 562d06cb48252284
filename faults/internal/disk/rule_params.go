package disk

import (
	"fmt"
	"slices"
	"strings"
	"syscall"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
)

// fsyncOperation is the value of the parameter operation for filecall.Sync.
const fsyncOperation = "fsync"

// maxOperations bounds the number of operations in parameters.
const maxOperations = 100_000

// autoCall selects the calls by the operation.
const autoCall = "auto"

// outcome is the error or the delay that a fault gives a call.
type outcome struct {
	errno syscall.Errno // 0 for a delay
}

// calls returns those that can have the outcome.
func (o outcome) calls() []string {
	all := []string{filecall.Open, filecall.Read, filecall.Write, filecall.Sync, filecall.Rename, filecall.Unlink, filecall.Truncate}
	return slices.DeleteFunc(all, func(call string) bool { return o.errno == syscall.ENOSPC && !filecall.CanLackSpace(call) })
}

func (o outcome) hasOperation() bool { return o.errno != syscall.ENOSPC }

// widest returns Kind.Widest: one fault for the drive, and one for the calls. A filter sees syncs in any case. Neither fails a sync, because
// that needs the slow proof of the kernel.
func (o outcome) widest() []string {
	calls := slices.DeleteFunc(o.calls(), func(call string) bool { return call == filecall.Sync })
	ofCalls := "during=start,call=" + strings.Join(calls, "+")
	if o.hasOperation() {
		return []string{"operation=read", ofCalls}
	}
	return []string{"", ofCalls}
}

func (o outcome) params() []fault.Param {
	numbers := fmt.Sprint("a number from 1 to ", maxOperations)
	params := []fault.Param{targetNodesParam("any", "the node whose disk is affected")}
	if o.hasOperation() {
		params = append(params, fault.Param{Name: "operation", Default: fsyncOperation, Range: "fsync, write or read", Help: "the operation that is affected"})
	}
	if o.errno == 0 {
		params = append(params, fault.DurationParam("delay", "50ms", "how long each operation waits"))
	}
	params = append(params, fault.Param{
		Name: "call", Default: autoCall, Range: "auto, " + strings.Join(o.calls(), ", ") + ", several such as write+sync, or any",
		Help: "affect only these system calls; auto takes those of the operation, and the drive",
	})
	params = slices.Concat(params, place.FileParams(), place.PhaseParams())
	if o.errno != 0 {
		params = append(params, fault.Param{
			Name: "short", Default: "false", Range: "true or false", Help: "the first affected write stores half of its bytes; later ones fail",
		})
	}
	return append(params,
		fault.Param{Name: "nth", Default: "1", Range: numbers, Help: "the first operation that is affected, counted from the start of the fault"},
		fault.Param{Name: "count", Default: "all", Range: "all, or " + numbers, Help: "how many operations are affected"},
		fault.DurationParam("for", "500ms", "how long the fault lasts"))
}

// readRule reads a rule for a place.
func (o outcome) readRule(p *fault.Params, at place.Place) diskcalls.Rule {
	rule := diskcalls.Rule{Errno: o.errno, First: p.Number("nth", 1, maxOperations)}
	if p.Text("count") != "all" {
		rule.Count = p.Number("count", 1, maxOperations)
	}
	if o.errno == 0 {
		rule.Delay = p.Duration("delay")
	} else {
		rule.IsShort = p.Bool("short")
		p.OmitDefault("short")
	}
	rule.Calls = o.readCalls(p, rule.IsShort)
	namesFiles := at.Files != filecall.Files{Pattern: filecall.AnyFile}
	if p.Text("call") != autoCall || namesFiles || at.RestartsNode() || rule.IsShort {
		rule.Files = at.Files
	}
	rule.ReportsSend = at.RestartsNode()
	rule.AwaitsSend = at.During == place.CatchUp
	return rule
}

func (o outcome) readCalls(p *fault.Params, isShort bool) []string {
	p.OmitDefault("call")
	operation := fsyncOperation
	if o.hasOperation() {
		operation = p.Choice("operation", fsyncOperation, filecall.Write, filecall.Read)
	}
	if p.Text("call") != autoCall || isShort {
		p.OmitDefault("operation") // it would name another call
	}
	isDefault := operation == fsyncOperation
	calls := []string{operation}
	switch named := p.Text("call"); {
	case named != autoCall:
		var ok bool
		if calls, ok = place.Calls(named, o.calls()); !ok {
			p.Reject("call", "is not accepted")
		}
		if !isDefault {
			p.Reject("call", "cannot be combined with operation")
		}
	case isDefault && (isShort || !o.hasOperation()):
		calls = []string{filecall.Write}
	case isDefault:
		calls = []string{filecall.Sync}
	}
	if isShort && !slices.Equal(calls, []string{filecall.Write}) {
		p.Reject("short", "needs call=write")
	}
	return calls
}
