package simservice

import (
	"slices"
	"strconv"
	"time"

	"chaosctl/metrics/history"
)

type rowState struct {
	last      map[string]*entry        // the last change of each key that was not refused
	busyUntil map[string]time.Duration // until when a change of it may take effect
	refused   *entry
}

const allNodes = ^nodeSet(0)

func (s *simulation) useRow(r *request) {
	name := strconv.Itoa(r.Index)
	switch {
	case r.Key != "":
	case r.Kind == history.Write && (r.Probe || s.oneIn(2)), len(s.log) == 0:
		r.Key = "w" + name
	case r.Kind == history.Write || s.oneIn(2):
		r.Key = pick(s, "k0", "k1", "k2")
	default:
		r.Key = pick(s, s.log...).Key
	}
	if r.Kind == history.Write {
		r.Hash = "v" + name
	}
	switch {
	case r.Kind == history.Read && r.Outcome == history.OK:
		s.readRow(r)
	case r.Kind == history.Write && r.Outcome == history.Refused:
		s.rows.refused = &r.entry
	case r.Outcome != history.Refused:
		r.isClear, s.rows.last[r.Key] = s.rows.busyUntil[r.Key] < r.Invoked, &r.entry
		if s.rows.busyUntil[r.Key] = max(s.rows.busyUntil[r.Key], r.Returned); r.Outcome == history.Unknown {
			s.rows.busyUntil[r.Key] = history.Unbounded
		}
	}
}

// newest returns the last change of a key among those that count, or an empty one.
func (s *simulation) newest(key string, counts func(*entry) bool) *entry {
	for _, e := range slices.Backward(s.log) {
		if e.Key == key && counts(e) {
			return e
		}
	}
	return &entry{}
}

func (s *simulation) value(key string, counts func(*entry) bool) string {
	return s.newest(key, counts).Hash
}

func (s *simulation) readRow(r *request) {
	isSeen := func(e *entry) bool { return e.shown.has(r.server) || s.RelaysReads && e.stored != 0 }
	seen := s.newest(r.Key, isSeen)
	r.Hash, r.Version = seen.Hash, seen.Version
	if s.bug == "" || !s.oneIn(3) {
		return
	}
	// The read ends before the next request or fault begins, which could explain it.
	hide := func(matches func(*entry) bool) {
		without := func(e *entry) string {
			return s.value(e.Key, func(other *entry) bool { return other != e && isSeen(other) })
		}
		if e := s.victim(func(e *entry) bool { return matches(e) && without(e) != e.Hash }); e != nil {
			r.Key, r.Hash, r.Returned = e.Key, without(e), s.now
			s.pass(jitter)
			s.reveal(true)
		}
	}
	switch s.bug {
	case readsGarbage:
		r.Hash = "garbage"
		s.reveal(true)
	case readsRefused:
		if e := s.rows.refused; e != nil {
			r.Key, r.Hash = e.Key, e.Hash
			s.reveal(true)
		}
	case missesOwnChange:
		hide(func(e *entry) bool { return e.Process == r.Process })
	case nodeReadsStale:
		hide(func(e *entry) bool { return e.Node == r.Node && e.Invoked > s.nodes[r.Node].startedAt })
	case notLinearizable:
		hide(func(*entry) bool { return true })
	}
}

func (s *simulation) listRows(sources nodeSet) (rows []history.Row) {
	isListed := make(map[string]bool, len(s.log))
	for _, e := range slices.Backward(s.log) {
		if e.shown&sources != 0 && !isListed[e.Key] {
			if isListed[e.Key] = true; e.Hash != "" {
				rows = append(rows, history.Row{Key: e.Key, Hash: e.Hash, Version: e.Version + int64((e.repeated & sources).size())})
			}
		}
	}
	if len(rows) == 0 || !s.oneIn(4) {
		return rows
	}
	switch s.bug {
	case listsGarbage:
		rows[0].Hash = "garbage"
	case listsPhantom:
		rows = append(rows, history.Row{Key: "unknown", Hash: "v"})
	case listsTwice:
		rows = append(rows, rows[0])
	default:
		return rows
	}
	s.reveal(true)
	return rows
}

// missing returns those of some nodes that show another state than a change has left, if they do not have a skipped one.
func (s *simulation) missing(e, skipped *entry, nodes nodeSet) (set nodeSet) {
	for n := range s.nodes {
		if nodes.has(n) && s.value(e.Key, func(other *entry) bool { return other != skipped && other.shown.has(n) }) != e.Hash {
			set |= setOf(n)
		}
	}
	return set
}

// spoilData removes a change from nodes that have settled.
func (s *simulation) spoilData() {
	if s.isSharded() {
		s.spoilShard()
		return
	}
	up, n := setOf(s.running()...), pick(s, s.running()...)
	remove := func(from nodeSet, matches func(*entry) bool) {
		if e := s.victim(func(e *entry) bool { return matches(e) && (s.Family != history.Rows || s.missing(e, e, from) == from) }); e != nil {
			e.drop(from)
			s.reveal(true)
		}
	}
	isInsert := func(e *entry) bool { return e.Kind == history.Write && e.Key[0] == 'w' }
	switch s.bug {
	case losesWrite:
		remove(up, isInsert)
	case losesUpdate:
		remove(up, func(e *entry) bool { return e.Kind == history.Write && !isInsert(e) })
	case losesDelete:
		remove(up, func(e *entry) bool { return e.Kind == history.Delete })
	case survivorsLose:
		remove(up, func(e *entry) bool { return s.losses(e) > 0 })
	case keepsOneCopy:
		remove(up&^setOf(n), func(e *entry) bool { return s.losses(e) == 0 && up.size() == s.Nodes })
	case staysBehind, listsDiffer:
		remove(setOf(n), func(*entry) bool { return true })
	case versionsDiffer:
		if e := s.victim(func(e *entry) bool { return isInsert(e) && e.shown&up == up && up.size() == s.Nodes }); e != nil {
			e.repeated = setOf(n)
			s.reveal(true)
		}
	case versionGoesBack:
		if e := s.victim(func(e *entry) bool { return isInsert(e) && e.shown.has(n) }); e != nil {
			e.repeated = setOf(n)
			s.observe(history.DuringPoll, n)
			e.repeated = 0
			s.pass(tick)
			s.observe(history.DuringPoll, n)
			s.reveal(true)
		}
	case listGoesBack:
		if e := s.victim(func(e *entry) bool { return isInsert(e) && e.shown.has(n) }); e != nil {
			s.observe(history.DuringPoll, n)
			e.shown &^= setOf(n)
			s.observe(history.DuringPoll, n)
			e.shown |= setOf(n)
			s.reveal(true)
		}
	}
}

// revealDisks looks for changes that the first readings of some nodes lack.
func (s *simulation) revealDisks(read nodeSet) {
	switch s.bug {
	case neverSyncs, forgetsDeletes:
		s.reveal(s.victim(func(e *entry) bool { return s.losses(e) == 0 && s.missing(e, nil, read).has(e.Node) }) != nil)
	case peersNeverSync:
		s.reveal(s.victim(func(e *entry) bool { return s.losses(e) == 0 && s.Nodes-s.missing(e, nil, read).size() < s.Copies }) != nil)
	}
}
