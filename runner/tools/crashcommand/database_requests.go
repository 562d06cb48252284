package crashcommand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/runner/crashplan"
)

// request is one that may change the database.
type request struct {
	address    Address // its name, and its count among the requests with that name
	connection int
	mayCommit  bool
	canFail    bool // the proxy can give it a server error
}

// changesSchema errs on the side of true.
func (r request) changesSchema() bool {
	verb, _, _ := strings.Cut(r.address.Call, " ")
	return !slices.Contains([]string{"SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE", "COPY", "LOCK", "COMMIT", "BEGIN"}, verb)
}

// requestLog follows the requests of one run to the databases, and finds that of a point among them.
type requestLog struct {
	links  map[proxy.Link]bool
	wanted Address // zero for an undisturbed run
	found  atomic.Pointer[protocol.Request]
	// afterMigration runs before the first request after a commit that may have changed the schema. It may be nil.
	afterMigration func()

	mu          sync.Mutex // guards the fields below until the run has ended
	requests    []request
	counts      map[string]int
	isMigrating bool
	hasMigrated bool
	isOpaque    bool // a connection has no names, as with TLS
	isFull      bool
}

// observe is the proxy.Observer.
func (l *requestLog) observe(link proxy.Link, connection int, q *protocol.Request) {
	if !l.links[link] {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hasMigrated && l.afterMigration != nil {
		l.afterMigration()
	}
	l.hasMigrated = false
	if q.Protocol != protocol.PostgreSQL && q.Protocol != protocol.MySQL {
		l.isOpaque = true
		return
	}
	changesNothing := q.IsRead || q.IsHandshake
	if changesNothing && !q.MayCommit {
		return
	}
	l.counts[q.Name]++
	r := request{
		address: Address{Call: q.Name, Nth: l.counts[q.Name]}, connection: connection, mayCommit: q.MayCommit, canFail: q.CanGet(protocol.AnyError),
	}
	if r.address == l.wanted {
		l.found.Store(q)
	}
	l.isMigrating = l.isMigrating || r.changesSchema()
	if r.mayCommit {
		l.hasMigrated = l.isMigrating
		l.isMigrating = false
	}
	if l.isFull = len(l.requests) == maxCalls; !l.isFull {
		l.requests = append(l.requests, r)
	}
}

// callsAround returns the requests near the wanted one, for people.
func (l *requestLog) callsAround() (calls []Call) {
	hit := slices.IndexFunc(l.requests, func(r request) bool { return r.address == l.wanted })
	for i := max(0, hit-callsBefore); i < min(len(l.requests), hit+1+callsAfter); i++ {
		calls = append(calls, Call{Name: l.requests[i].address.Call, IsHit: i == hit})
	}
	return calls
}

// transaction has the requests that one commit makes durable, which is the last of them.
type transaction []request

// transactionsOf returns them in the order of their commits.
func transactionsOf(requests []request) (all []transaction) {
	open := map[int]transaction{}
	for _, r := range requests {
		open[r.connection] = append(open[r.connection], r)
		if r.mayCommit {
			all = append(all, open[r.connection])
			delete(open, r.connection)
		}
	}
	return all
}

// kind is equal for the rounds of a loop. Each change of the schema is a kind of its own, because its name may not tell it from others.
func (t transaction) kind() string {
	var names []string
	for _, r := range t {
		if r.changesSchema() {
			return fmt.Sprint(r.address.Call, " ", r.address.Nth)
		}
		names = withNew(names, r.address.Call)
	}
	return strings.Join(names, ", ")
}

// listRequestPoints returns the points of an undisturbed run in the order in which they are tried. They are numbered in the order of time.
// Commits are alike if they and the commits before them are of the same kinds. The suspects count as unlike all others.
func listRequestPoints(transactions []transaction, suspects []Address) (points []candidate) {
	series := make([]string, len(transactions))
	counts := map[string]int{}
	for i, t := range transactions {
		series[i] = t.kind()
		if i > 0 {
			series[i] += " after " + transactions[i-1].kind()
		}
		counts[series[i]]++
	}
	positions := map[string]int{}
	for i, t := range transactions {
		turn := crashplan.TurnOf(positions[series[i]], counts[series[i]])
		positions[series[i]]++
		for _, p := range t.points() {
			p.number = len(points) + 1
			p.commit = i + 1
			if !slices.Contains(suspects, *p.address) {
				p.turn = turn
			}
			points = append(points, p)
		}
	}
	// A large migration has more distinct commits than a sweep has time for. So the order covers all its parts early: of nine commits, it
	// begins with 1, 9, 5, 3 and 7.
	slices.SortStableFunc(points, func(a, b candidate) int {
		spreadA := crashplan.TurnOf(a.commit-1, len(transactions))
		spreadB := crashplan.TurnOf(b.commit-1, len(transactions))
		return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(spreadA, spreadB))
	})
	type faultKind struct {
		fault   string
		isAfter bool
	}
	callOf := func(p candidate) crashplan.Call {
		return crashplan.Call{Name: crashplan.Commit, File: series[p.commit-1]}
	}
	return inTurns(points, callOf, func(p candidate) faultKind { return faultKind{p.fault, p.isAfter} })
}

// points gives an error also to the last write that can get one, because PostgreSQL's COMMIT cannot.
func (t transaction) points() (points []candidate) {
	add := func(name string, r request) {
		for _, f := range crashplan.FaultsAt(crashplan.Client, crashplan.Call{Name: name}) {
			if f.Kind != serverError || r.canFail {
				points = append(points, candidate{fault: f.Kind, isAfter: f.IsAfter, address: &r.address})
			}
		}
	}
	add(crashplan.Commit, t[len(t)-1])
	for _, r := range slices.Backward(t[:len(t)-1]) {
		if r.canFail {
			add(crashplan.LastWrite, r)
			break
		}
	}
	return points
}
