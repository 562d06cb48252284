package describe

import (
	"maps"
	"reflect"
	"slices"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

// maxPairs bounds the pairs of a description, because many operations with one first step would make thousands.
const maxPairs = 256

// Pairs implements application.Pairer. The most promising ones come first.
//
// Suppose that pay and cancel both begin with the same step, which creates an order. Each of the three different steps is then sent twice
// by one client. The second step of pay meets that of cancel, on one order. Each step also meets the same step of another client, once
// on that client's own order, and once on the order of the first.
func (a applicationAdapter) Pairs() []history.Pair {
	var twice, siblings, neighbors, rivals []history.Pair
	steps := a.requests.changingSteps()
	for _, step := range steps {
		earlier := step.Number - 1
		twice = append(twice, history.Pair{First: step, Second: step, Shared: earlier})
		neighbors = append(neighbors, history.Pair{First: step, Second: step, IsOtherClient: true})
		for shared := earlier; shared > 0; shared-- {
			if a.requests.mayRival(step, shared) {
				rivals = append(rivals, history.Pair{First: step, Second: step, Shared: shared, IsOtherClient: true})
			}
		}
		for _, other := range steps {
			shared := min(a.requests.commonSteps(step.Operation, other.Operation), earlier, other.Number-1)
			isOfOneOperation := a.requests.commonSteps(step.Operation, other.Operation) >= min(step.Number, other.Number)
			if shared > 0 && !isOfOneOperation {
				siblings = append(siblings, history.Pair{First: step, Second: other, Shared: shared})
			}
		}
	}
	all := slices.Concat(twice, siblings, neighbors, rivals)
	// The last steps of the operations get all their pairs first, because the earlier ones mostly prepare those.
	slices.SortStableFunc(all, func(p, q history.Pair) int { return a.requests.stepsAfter(p.First) - a.requests.stepsAfter(q.First) })
	return all[:min(len(all), maxPairs)]
}

// changingSteps returns each different step that changes something, in the shortest operation that has it. Those with more preparation
// come first.
func (r *requests) changingSteps() (all []history.OperationStep) {
	length := func(name string) int { return len(r.operations[name].steps) }
	names := slices.Sorted(maps.Keys(r.operations))
	slices.SortStableFunc(names, func(a, b string) int { return length(a) - length(b) })
	for i, name := range names {
		for index, step := range r.operations[name].steps {
			hasItToo := func(shorter string) bool { return r.commonSteps(shorter, name) > index }
			if !step.IsRead() && !r.operations[name].IsRead && !slices.ContainsFunc(names[:i], hasItToo) {
				all = append(all, history.OperationStep{Operation: name, Number: index + 1})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b history.OperationStep) int { return b.Number - a.Number })
	return all
}

func (r *requests) stepsAfter(s history.OperationStep) int {
	return len(r.operations[s.Operation].steps) - s.Number
}

// commonSteps counts the equal steps with which two operations begin.
func (r *requests) commonSteps(one, other string) (count int) {
	a := r.operations[one].steps
	b := r.operations[other].steps
	for count < min(len(a), len(b)) && reflect.DeepEqual(a[count].Spec(), b[count].Spec()) {
		count++
	}
	return count
}

// mayRival reports whether another client can continue an operation after some steps, on the object that the last of them has made. Its
// requests must also differ from those of the first client, or else the pair would only repeat the step that is sent twice.
func (r *requests) mayRival(step history.OperationStep, shared int) bool {
	steps := r.operations[step.Operation].steps
	making := steps[shared-1]
	namesObject := func(later *request.Request) bool {
		return usesValues(later, savedNames(steps[shared-1:shared])) || making.Uses("Key") && later.Uses("Key")
	}
	differs := len(r.login) > 0 || shared < step.Number-1 || steps[shared].Uses("Key", "Value", "Client")
	return differs && slices.ContainsFunc(steps[shared:step.Number], namesObject)
}

// handover is the state that the first operation of a pair leaves in its load.Cue.
type handover struct {
	progress
	node int
}

// handOver runs before each step of an operation.
func handOver(c application.Call, p *progress, n cluster.NodeConfig) {
	if cue := c.Cue; cue != nil && cue.First == nil && p.step == cue.Shared {
		cue.State = handover{*p, n.Index}
	}
}

// takeOver lets the second operation of a pair go on from the steps that it shares with the first. It keeps those of its own values that
// these steps have not used.
func (a applicationAdapter) takeOver(c application.Call, p *progress) {
	first, _ := c.Cue.First.State.(handover)
	o := a.requests.operations[c.Name]
	for name, text := range first.drawn {
		isShared := slices.ContainsFunc(o.steps[:first.step], func(r *request.Request) bool { return usesValues(r, []string{name}) })
		if isShared || !c.Cue.IsOtherClient && first.seen.Name == c.Name {
			p.drawn[name] = text
		}
	}
	p.step = first.step
	p.hasChanged = first.hasChanged
	p.seen.seenStep = first.seen.seenStep
	p.seen.Steps = slices.Clone(first.seen.Steps[:first.step])
	p.save(first.saved)
	switch {
	case !c.Cue.IsOtherClient:
		p.owner = first.owner
		p.twin = first.owner.Fork(first.node)
		p.isSeparate = first.seen.Name == c.Name && !o.isRecognizable(c.Cue.Step)
	case first.step > 0:
		p.pathKey = first.seen.Key
	}
}
