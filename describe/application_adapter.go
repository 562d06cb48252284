package describe

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/login"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// applicationAdapter performs the operations of an application.
type applicationAdapter struct {
	*session

	attempts *atomic.Int64 // each may explain a page of a list
	baseline *request.Baseline
}

var _ application.Server = (*adapter)(nil)

// Limits of stored responses, in bytes.
const (
	maxStoredResponse = 16 << 10 // of an operation
	maxStoredBody     = 16 << 10 // of a request, unless a check may read it
	maxShownResponse  = 2 << 10  // of an invariant
)

// Operations implements application.Server.
func (a applicationAdapter) Operations() []application.Operation {
	return each.Map(slices.Sorted(maps.Keys(a.requests.operations)), func(name string) application.Operation {
		return a.requests.operations[name].Operation
	})
}

// progress is the state of an operation, which its retries continue. Its maps are replaced and never changed, so copies stay valid.
type progress struct {
	seen       sighting
	step       int               // the next one to send
	value      string            // {{.Value}}
	drawn      map[string]string // the results of the templates under values
	saved      map[string]any
	hasChanged bool          // a step that changes something has succeeded
	owner      *login.Client // that began it
	fork       *login.Client // its session at the first failure; nil before

	// In the second operation of a race:
	twin       *login.Client // the session of the first one, if it has the same user
	pathKey    string        // the key of the first one, if it acts on that one's object as another user
	isSeparate bool          // it has the key of the first one, but the service cannot tell that it is a repetition
}

// addTo returns the variables of a node with those of the operation.
func (p *progress) addTo(v expand.Variables) expand.Variables {
	v = v.WithSaved(nil) // for maps of its own
	v.Key = p.seen.Key
	v.PathKey = p.pathKey
	v.Value = p.value
	for name, text := range p.drawn {
		v.Values[name] = text
		delete(v.Saved, name)
	}
	return v.WithSaved(p.saved)
}

// save adds values from a response.
func (p *progress) save(found map[string]any) {
	saved := map[string]any{}
	maps.Copy(saved, p.saved)
	maps.Copy(saved, found)
	p.saved = saved
	p.seen.Values = map[string]json.RawMessage{}
	for name, text := range p.drawn {
		p.seen.Values[name] = jq.AsJSON(text)
	}
	for name, value := range saved { // unlike the output of a template, they have a type
		p.seen.Values[name] = jq.Encode(value)
	}
}

// Perform implements application.Server. A retry continues at the step that has failed, with the values and cookies so far.
func (a applicationAdapter) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	a.attempts.Add(1)
	o := a.requests.operations[c.Name]
	client, release := a.state.pool().Lease(load.ClientOf(ctx))
	defer release()
	if c.HasNewSession && len(a.requests.login) > 0 {
		client = client.LoggedOut()
	}
	p := a.ledger.resume(c)
	if p == nil {
		var err error
		p, err = a.beginOperation(n, c, client)
		if err != nil {
			return load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Err: err}}
		}
	}
	result := a.performSteps(ctx, n, c, p, sent)
	isAbandoned := len(p.seen.Steps) == p.step
	data := string(jq.AsJSON(a.redactor.LearnedText(p.seen.String())))
	isUnknown := result.Outcome == cluster.Unknown
	mayBeRetried := o.Retries > 0 && (isUnknown || p.fork != nil) || application.StepObserver(ctx) != nil
	if mayBeRetried && result.Outcome != cluster.Acknowledged && !isAbandoned {
		p.fork = cmp.Or(p.fork, p.twin, client.Fork(n.Index))
		p.seen.Attempts = append(slices.Clip(p.seen.Attempts), p.seen.Steps[p.step])
		a.ledger.suspend(c, p, isUnknown && !o.isRecognizable(p.step))
	}
	result.Data = data
	return result
}

// isRecognizable reports whether a service can tell the repetition of a step from a new operation, or need not.
func (o operationRequests) isRecognizable(step int) bool {
	r := o.steps[step]
	return r.IsRead() || r.Uses("Key", "Value") || usesValues(r, o.valueNames())
}

// beginOperation expands the values of an operation.
func (a applicationAdapter) beginOperation(n cluster.NodeConfig, c application.Call, client *login.Client) (*progress, error) {
	templates := a.requests.operations[c.Name].values
	p := &progress{seen: sighting{Name: c.Name, Key: c.Key}, value: fmt.Sprintf("%016x", c.Seed), drawn: map[string]string{}, owner: client}
	for i, name := range slices.Sorted(maps.Keys(templates)) {
		v := p.addTo(a.variables(n)).WithClient(client.Number())
		v = withSeeds(v, c, maxNamed+i)
		value, err := templates[name].Expand(v)
		if err != nil {
			return nil, err
		}
		p.drawn[name] = value
	}
	p.save(nil)
	if c.Cue != nil && c.Cue.First != nil {
		a.takeOver(c, p)
	}
	return p, nil
}

// performSteps sends the remaining steps until one fails.
func (a applicationAdapter) performSteps(ctx context.Context, n cluster.NodeConfig, c application.Call, p *progress, sent func()) (result load.Result) {
	o := a.requests.operations[c.Name]
	var entry *ledgerEntry
	var reached []int
	// An invariant may see the effect of a step before its response, so the entry must show it first.
	announce := func(v expand.Variables) {
		p.seen.setStep(p.step, o.steps[p.step], v, a.ledger.keepsBodies)
		if entry == nil {
			entry = a.ledger.begin(p.seen, p.isSeparate)
		}
		a.ledger.update(entry, p)
		reached = append(reached, v.Node)
	}
	from := sender{session: a.session, client: cmp.Or(p.fork, p.twin, p.owner), beforeSend: announce}
	for ; p.step < len(o.steps); p.step++ {
		step := o.steps[p.step]
		handOver(c, p, n)
		isCued := c.Cue != nil && c.Cue.Step == p.step
		if isCued && !c.Cue.Before() {
			err := fmt.Errorf("step %d was left out, to see what the other operation of a race does alone", p.step+1)
			result = load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Unknown, Mismatch: true, Err: err}}
			break
		}
		v := withSeeds(p.addTo(a.variables(n)), c, p.step)
		call := request.Call{Variables: v, Timeout: a.timeout, Sent: sent}
		if isCued {
			call.Grace = c.Cue.Grace
		}
		got := from.do(ctx, step, call)
		if len(p.seen.Steps) == p.step { // the login has failed
			announce(v.WithClient(from.client.Number()))
		}
		if !o.IsRead {
			got = a.judge(got, c, p)
		}
		if isCued {
			c.Cue.After(got.Result, fmt.Sprint(p.seen.Steps[p.step]))
		}
		p.save(got.Saved)
		p.seen.addResponse(got)
		result = load.Result{WriteResult: got.Result, IsListed: got.IsListed()}
		if result.Outcome == cluster.Refused && p.hasChanged {
			result.WriteResult = partlyDone(got.Result, p.step+1)
		}
		if !got.IsOK() {
			break
		}
		p.hasChanged = p.hasChanged || !step.IsRead() && !o.IsRead
		if between := application.StepObserver(ctx); between != nil && p.step+1 < len(o.steps) {
			between()
		}
	}
	a.ledger.update(entry, p)
	a.ledger.end(entry, p.seen, result.Outcome)
	if result.Outcome == cluster.Acknowledged && !slices.Contains(reached, n.Index) {
		load.AnsweredBy(ctx, reached[len(reached)-1])
	}
	return result
}

// judge finds an error in a response with the status of a success. It counts as a server error, unless the application may have a reason
// of its own: the error is usual, or the step repeats or races with another one. In the warm-up, the application may still be starting.
func (a applicationAdapter) judge(got request.Response, c application.Call, p *progress) request.Response {
	if !got.IsOK() {
		return got
	}
	got, isUsual := a.baseline.Judge(got, each.Map(p.seen.Steps, func(s seenStep) string { return s.Request }))
	isLastStep := p.step+1 == len(a.requests.operations[c.Name].steps)
	isWarm := a.state.isWarm(got.IsOK() && isLastStep)
	mayBeRefusal := isUsual || len(p.seen.Attempts) > 0 || c.Cue != nil
	got.Result.Mismatch = !got.IsOK() && mayBeRefusal && isWarm
	return got
}

// withSeeds sets the seeds for a step or a value of an operation. They stay odd, and so are never 0.
func withSeeds(v expand.Variables, c application.Call, index int) expand.Variables {
	v.Seed = c.Seed + 2*uint64(index)
	if c.Choices != 0 {
		v.Choices = c.Choices + 2*uint64(index)
	}
	return v
}

// partlyDone returns the outcome of an operation whose step was refused after earlier ones have had their effect.
func partlyDone(refusal cluster.WriteResult, step int) cluster.WriteResult {
	return cluster.WriteResult{
		Outcome: cluster.Unknown, Code: refusal.Code, Mismatch: refusal.Code != 0 && !refusal.NotLeader,
		Err: fmt.Errorf("step %d was refused: %w", step, failureOf(refusal)),
	}
}

func failureOf(r cluster.WriteResult) error {
	return cmp.Or(r.Err, fmt.Errorf("status %d: %s", r.Code, r.Body))
}
