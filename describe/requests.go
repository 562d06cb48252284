package describe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/runner/load/application"
)

// requests holds the compiled requests of a description. Those that it lacks are nil. It is immutable.
type requests struct {
	all []*request.Request

	write, delete, swap, read, readAll, leader *request.Request
	declare, produce, poll, commit             *request.Request
	health, cleanup                            *request.Request
	events, position, renew, release           *request.Request
	leave, join, login, acquire                []*request.Request
	afterWrite                                 []*request.Request // the steps of write after the first one

	starts     map[string]startRequests // by the paths of the nodes' sections
	actions    map[string]*request.Request
	faults     map[string]faultRequests
	operations map[string]operationRequests
	invariants map[string]invariantRequest
	drivers    map[string]driverRequest
	swept      []string     // as in sweptDrivers
	tests      *testCommand // may be nil

	allOrNothing *allOrNothing // nil if the description lacks the key
}

// startRequests bring up a node.
type startRequests struct {
	init, setup, afterStart []*request.Request
	formCluster, ready      *request.Request
}

func (s startRequests) all() []*request.Request {
	return slices.Concat(s.init, present(s.formCluster, s.ready), s.afterStart, s.setup)
}

type faultRequests struct{ inject, evidence, heal *request.Request }

func (f faultRequests) all() []*request.Request { return present(f.inject, f.evidence, f.heal) }

// operationRequests are an operation of an application.
type operationRequests struct {
	application.Operation

	steps  []*request.Request
	values map[string]expand.Template
}

type invariantRequest struct {
	*request.Request

	isEventual bool
	each       string // the operation that it reads back; may be empty
	undoneBy   []string
}

type driverRequest struct {
	*request.Request

	when string
}

// savedNames returns the names of the values that some steps save.
func savedNames(steps []*request.Request) (names []string) {
	for _, r := range steps {
		names = slices.AppendSeq(names, maps.Keys(r.Spec().Save))
	}
	return names
}

// valueNames returns the names of the operation's own values.
func (o operationRequests) valueNames() []string {
	return slices.AppendSeq(savedNames(o.steps), maps.Keys(o.values))
}

// clusterValueNames returns the names of the values that last for a cluster.
func (r *requests) clusterValueNames() (names []string) {
	for _, start := range r.starts {
		names = append(names, savedNames(start.setup)...)
	}
	return names
}

// present leaves out the requests that are nil.
func present(all ...*request.Request) []*request.Request {
	return slices.DeleteFunc(all, func(r *request.Request) bool { return r == nil })
}

// compileRequests gives each request of a description its place.
func compileRequests(d *Definition) *requests {
	c := &requestCompiler{roles: d.Roles, defaults: request.Defaults{TLS: d.TLS != nil, Headers: d.Headers, LinkValues: map[string]bool{}}}
	queue := cmp.Or(d.Queue, &logSection{})
	watch := cmp.Or(d.Watch, &watchSection{})
	lock := cmp.Or(d.Lock, &lockSection{})
	attached := cmp.Or(d.Attach, &attachment{})
	write, afterWrite := c.write(d.Write)
	r := &requests{
		allOrNothing: d.AllOrNothing,

		write:      write,
		afterWrite: afterWrite,

		delete:  c.one(request.Delete, "delete", d.Delete),
		swap:    c.one(request.Swap, "swap", d.Swap),
		read:    c.one(request.Read, "read", d.Read),
		readAll: c.one(request.ReadAll, "read_all", d.ReadAll),
		leader:  c.one(request.Leader, "leader", d.Leader),
		leave:   c.list(request.Leave, "leave", d.Leave),
		join:    c.list(request.Join, "join", d.Join),
		login:   c.list(request.Login, "login", d.Login),
		declare: c.one(request.Declare, "queue.declare", queue.Declare),
		produce: c.one(request.Produce, "queue.produce", queue.Produce),
		poll:    c.one(request.Poll, "queue.poll", queue.Poll),
		commit:  c.one(request.Commit, "queue.commit", queue.Commit),
		health:  c.one(request.Health, "attach.health", attached.Health),
		cleanup: c.one(request.Cleanup, "attach.cleanup", attached.Cleanup),

		events:   c.one(request.Events, "watch.events", watch.Events),
		position: c.one(request.Position, "watch.position", watch.Position),
		acquire:  c.list(request.Acquire, "lock.acquire", lock.Acquire),
		renew:    c.one(request.Renew, "lock.renew", lock.Renew),
		release:  c.one(request.Release, "lock.release", lock.Release),

		starts:     map[string]startRequests{},
		actions:    map[string]*request.Request{},
		faults:     map[string]faultRequests{},
		operations: map[string]operationRequests{},
		invariants: map[string]invariantRequest{},
		drivers:    map[string]driverRequest{},
		swept:      d.sweptDrivers(),
		tests:      testCommandOf(d),
	}
	for path, n := range sectionsOf(d) {
		r.starts[path] = startRequests{
			init:        c.list(request.Init, path+".init", n.Init),
			formCluster: c.one(request.FormCluster, path+".form_cluster", n.FormCluster),
			ready:       c.one(request.Ready, path+".ready", n.Ready),
			setup:       c.list(request.Setup, path+".setup", n.Setup),
			afterStart:  c.list(request.AfterStart, path+".after_start", n.AfterStart),
		}
	}
	for name, action := range d.Actions {
		r.actions[name] = c.one(request.Action, "actions."+name, action)
	}
	for name, f := range d.Faults {
		r.faults[name] = faultRequests{
			inject:   c.one(request.Inject, "faults."+name+".inject", f.Inject),
			evidence: c.one(request.Evidence, "faults."+name+".evidence", f.Evidence),
			heal:     c.one(request.Heal, "faults."+name+".heal", f.Heal),
		}
	}
	for name, o := range d.Operations {
		r.operations[name] = c.operation(name, o)
	}
	for name, i := range d.Invariants {
		one := c.one(request.Invariant, "invariants."+name, &i.Operation)
		isSnapshot := i.Each == "" && !one.HasPages()
		r.invariants[name] = invariantRequest{Request: one, isEventual: i.When == eventually || !isSnapshot, each: i.Each, undoneBy: i.UndoneBy}
	}
	for name, driver := range d.Drivers {
		r.drivers[name] = driverRequest{c.one(request.Driver, "drivers."+name, &driver.Operation), driver.When}
	}
	r.all = c.compiled
	return r
}

// methods returns those that the persistent client must have.
func (r *requests) methods() (names []string) {
	for _, one := range r.all {
		if name := one.Spec().Method; name != "" {
			names = append(names, name)
		}
	}
	return names
}

// requestCompiler remembers what it has compiled, so that no request escapes the checks.
type requestCompiler struct {
	roles    map[string]*role
	defaults request.Defaults
	compiled []*request.Request
}

func (c *requestCompiler) one(place request.Place, path string, o *Operation) *request.Request {
	if o == nil {
		return nil
	}
	r := request.Compile(place, path, request.Spec(aimAtMailbox(c.roles, *o)), c.defaults)
	c.defaults.LinkValues[r.LinkValue()] = true
	c.compiled = append(c.compiled, r)
	return r
}

func (c *requestCompiler) list(place request.Place, path string, steps []Operation) (all []*request.Request) {
	for i := range steps {
		all = append(all, c.one(place, stepName(path, i, steps), &steps[i]))
	}
	return all
}

func (c *requestCompiler) operation(name string, o *appOperation) operationRequests {
	path := "operations." + name
	compiled := operationRequests{values: map[string]expand.Template{}}
	if o.Steps == nil {
		compiled.steps = append(compiled.steps, c.one(request.Operation, path, &o.Operation))
	}
	for i, s := range o.Steps {
		compiled.steps = append(compiled.steps, c.one(request.Operation, fmt.Sprint(path, ".steps.", i+1), &s))
	}
	for name, text := range o.Values {
		compiled.values[name] = expand.Parse(text)
	}
	changes := slices.ContainsFunc(compiled.steps, func(r *request.Request) bool { return !r.IsRead() })
	compiled.Operation = application.Operation{Name: name, Weight: *cmp.Or(o.Weight, new(1)), Retries: o.Retries, IsRead: o.ReadOnly || !changes}
	compiled.Steps = len(compiled.steps)
	return compiled
}

func stepName(key string, i int, all []Operation) string {
	if len(all) == 1 {
		return key
	}
	return fmt.Sprintf("%s.%d", key, i+1)
}
