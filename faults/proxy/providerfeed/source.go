// Package providerfeed shows what an application has created at third parties as rows. Each route is a table.
//
// Suppose that the response to POST /charges is lost, and the shop sends the request again. The proxy has seen both responses, with the
// ids ch_1 and ch_2, so the table has two new rows. With one idempotency key, or with one id, it would have one. A later POST /refunds
// that names ch_1 deletes that row.
package providerfeed

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/feed"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Source reads the calls that providers have accepted. Between Follow and Close, it is a feed.Source.
type Source struct {
	roles history.Roles
	take  func() []proxy.Transcript

	routes  map[string]*route
	objects []*Object
	calls   int

	isFollowed bool
	changes    []feed.Change
	unfollowed []*Object
}

// route has what tells a new object from one that a provider has returned before.
type route struct {
	ids, retryKeys map[string]bool
}

// Object is something that a call has created.
type Object struct {
	proxy.Logged
	Kind            history.RepeatKind
	Route, Provider string
	// Fingerprint is equal for equal requests, whatever their headers are.
	Fingerprint string
	IsUndone    bool

	id, action string
	row        feed.Change
}

// New returns a source, given the function that returns the next transcripts.
func New(roles history.Roles, take func() []proxy.Transcript) *Source {
	return &Source{roles: roles, take: take, routes: map[string]*route{}}
}

// Follow lets Take have the later calls.
func (s *Source) Follow() feed.Source {
	s.read()
	s.isFollowed = true
	return s
}

// Take implements feed.Source.
func (s *Source) Take(context.Context) ([]feed.Change, error) {
	s.read()
	changes := s.changes
	s.changes = nil
	return changes, nil
}

// Close implements feed.Source.
func (s *Source) Close() {
	s.read()
	s.isFollowed = false
	s.changes = nil
}

// Unfollowed returns all objects that Take has not shown, in their order.
func (s *Source) Unfollowed() []*Object {
	s.read()
	return s.unfollowed
}

func (s *Source) read() {
	transcripts := s.take()
	slices.SortStableFunc(transcripts, func(a, b proxy.Transcript) int { return a.Sent.Compare(b.Sent) })
	for _, t := range transcripts {
		if e, isChange := effectOf(t, s.roles.Of(t.To).Name); isChange {
			s.add(t, e)
		}
	}
}

func (s *Source) add(t proxy.Transcript, e effect) {
	s.calls++
	o := &Object{
		Logged: t.Logged, Kind: e.kind, Provider: s.roles.Of(t.To).Name, Fingerprint: e.fingerprint, id: e.id, action: e.action,
		Route: history.RequestName(s.roles, t.From, t.To, e.route),
	}
	if s.routes[o.Route] == nil {
		s.routes[o.Route] = &route{ids: map[string]bool{}, retryKeys: map[string]bool{}}
	}
	if s.routes[o.Route].isRepeat(e) {
		return
	}
	for _, undone := range s.undoneBy(o, e) {
		undone.IsUndone = true
		deletion := undone.row
		deletion.Old, deletion.New = deletion.New, nil
		s.emit(o, deletion)
	}
	if e.kind == "" {
		return
	}
	id := e.id
	if id == "" || slices.ContainsFunc(s.objects, func(other *Object) bool { return other.id == id && other.Route == o.Route }) {
		id = fmt.Sprint("call ", s.calls)
	}
	o.row = feed.Change{Table: o.Route, Key: []string{"id"}, Class: feed.Message}
	if e.kind == history.RepeatedObject {
		o.row.Class = feed.Object
	}
	// The judge ignores a row that has nothing but random values, so each has a constant.
	o.row.New, _ = json.Marshal(map[string]any{"id": id, "request": e.request, "keys": strings.Join(t.Keys, " "), "accepted": true}) // It has come from JSON.
	s.objects = append(s.objects, o)
	s.emit(o, o.row)
	if !s.isFollowed {
		s.unfollowed = append(s.unfollowed, o)
	}
}

func (s *Source) emit(call *Object, c feed.Change) {
	if s.isFollowed && !s.roles.Of(call.To).Optional {
		c.Role = s.roles.Of(call.From).Name
		c.Transaction = fmt.Sprint("call ", s.calls)
		s.changes = append(s.changes, c)
	}
}

// isRepeat reports whether a call has got an earlier object again. Equal ids prove nothing until the route has given two different ones,
// because a simple mock always sends the same response.
func (r *route) isRepeat(e effect) bool {
	is := r.retryKeys[e.retryKey] || r.ids[e.id] && len(r.ids) > 1
	if e.retryKey != "" {
		r.retryKeys[e.retryKey] = true
	}
	if e.id != "" {
		r.ids[e.id] = true
	}
	return is
}

// undoneBy returns the objects that a call takes back: the newest one with an id that it names. Otherwise, it takes the newest one with
// its key, or the newest of all if it has no key. A DELETE then concerns only its own kind: releasing a hold refunds no charge.
func (s *Source) undoneBy(call *Object, e effect) []*Object {
	candidates := each.Filter(s.objects, func(o *Object) bool {
		return o.Provider == call.Provider && o.Kind == history.RepeatedObject && o.Route != call.Route
	})
	named := each.Filter(candidates, func(o *Object) bool { return slices.Contains(e.mayUndo, o.id) })
	if len(named) == 0 && e.isUndo {
		isDeletion := !undoWords.MatchString(e.action) || deletionWords.MatchString(e.action)
		named = each.Filter(candidates, func(o *Object) bool {
			hasKey := len(call.Keys) == 0 || slices.ContainsFunc(call.Keys, func(key string) bool { return slices.Contains(o.Keys, key) })
			isUndo := undoWords.MatchString(o.action)
			return hasKey && !isUndo && (!isDeletion || strings.Contains(wordsOf(call.Name), nounOf(o.action)))
		})
	}
	kept := each.Filter(named, func(o *Object) bool { return !o.IsUndone })
	return kept[max(0, len(kept)-1):]
}
