package crashcommand

import (
	"cmp"
	"path/filepath"
	"slices"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/runner/crashplan"
)

const (
	// fewPoints are all checked even if they repeat calls, so that a busy host leaves out nothing of a short command.
	fewPoints = 250
	// maxPatterns is the number of names that tell calls apart. Further files differ only by their extension.
	maxPatterns = 32
)

// candidate is a point that has not run yet. It is much smaller than a Point, because a run can have millions.
type candidate struct {
	number  int
	fault   string
	address *Address // nil for the end
	turn    uint32   // 0 unless it repeats another candidate

	// In files:
	call  int           // its position; the number of calls for the end
	state durable.State // of a power cut
	room  int64         // of a full disk, in blocks

	// In a database:
	commit   int
	isAfter  bool
	isCancel bool // the server itself raises the error, halfway through the statement
}

// listPoints returns the points of an undisturbed run, in the order of time. A fault comes just before its call.
func listPoints(calls []Call) (all []candidate) {
	add := func(c candidate) {
		c.number = len(all) + 1
		all = append(all, c)
	}
	cache := pageCache{unsynced: map[uint64]bool{}, grown: map[uint64]bool{}, overwritten: map[uint64]bool{}}
	used := int64(0)
	for i, c := range calls {
		for _, f := range crashplan.FaultsAt(crashplan.Command, crashplan.Call{Name: c.Name}) {
			point := candidate{call: i, fault: f.Kind, address: &calls[i].address}
			switch {
			case f.Kind == DiskFull:
				point.room = used
				if f.IsShort {
					point.room = (used + c.used) / 2
				}
				if c.used > used && (!f.IsShort || point.room > used) {
					add(point)
				}
			case f.Kind == diskError:
				if c.canFail {
					add(point)
				}
			case !c.isJudged:
			case f.Kind == powerCut:
				for _, state := range cache.newStates() {
					point.state = state
					add(point)
				}
			default:
				add(point)
			}
		}
		used = c.used
		cache.add(c)
	}
	cache.hasSynced = true // each state counts again, now that the command has reported success
	for _, state := range cache.newStates() {
		add(candidate{call: len(calls), fault: powerCut, state: state})
	}
	return all
}

// pageCache finds the states of the disk model that may differ from those at the call before, and from a kill.
type pageCache struct {
	unsynced               map[uint64]bool // by inode
	grown, overwritten     map[uint64]bool // since their last sync
	hasMapping             bool            // stores need no call
	hasSynced, hasMetadata bool            // since the last states
}

func (p *pageCache) add(c Call) {
	p.hasSynced = p.hasSynced || c.syncs
	if c.overwrites && c.address.File != "" {
		p.overwritten[c.inode] = true
	}
	if c.grows {
		p.grown[c.inode] = true
	}
	switch c.Name {
	case filecall.Sync:
		delete(p.unsynced, c.inode)
		delete(p.grown, c.inode)
		delete(p.overwritten, c.inode)
	case filecall.Write:
		p.unsynced[c.inode] = true
	case filecall.Map:
		p.hasMapping = true
	default:
		p.hasMetadata = true
	}
}

func (p *pageCache) newStates() (states []durable.State) {
	hasData := len(p.unsynced) > 0 || p.hasMapping
	if p.hasSynced {
		states = append(states, durable.OnlySynced)
	}
	if p.hasSynced || p.hasMetadata {
		states = append(states, durable.WithMetadata)
	}
	if len(p.unsynced) > 1 || p.hasMapping {
		states = append(states, durable.WithLastWrite)
	}
	if hasData {
		states = append(states, durable.Torn)
	}
	for inode := range p.overwritten {
		if p.grown[inode] {
			states = append(states, durable.WithOverwrites)
			break
		}
	}
	p.hasSynced = false
	p.hasMetadata = false
	return states
}

// distinctFirst orders points so that a sweep can end early. Calls are alike if they and the calls before them have the same names and
// similar files.
func distinctFirst(points []candidate, calls []Call, suspects []Address) []candidate {
	type kind struct {
		call, previous callKind
		fault          string
		state          durable.State
	}
	kinds := slices.Concat([]callKind{{}}, kindsOf(calls), []callKind{{}})
	groups := map[kind][]*candidate{}
	kindOf := func(p candidate) kind { return kind{kinds[p.call+1], kinds[p.call], p.fault, p.state} }
	for i, p := range points {
		groups[kindOf(p)] = append(groups[kindOf(p)], &points[i])
	}
	for _, group := range groups {
		for i, p := range group[:len(group)-1] {
			if !slices.Contains(suspects, *p.address) {
				p.turn = crashplan.TurnOf(i, len(group))
			}
		}
	}
	callOf := func(p candidate) crashplan.Call {
		return crashplan.Call{Name: kinds[p.call+1].name, File: kinds[p.call+1].pattern}
	}
	return inTurns(points, callOf, kindOf)
}

// inTurns is crashplan.InTurns, with the repetitions after all distinct points.
func inTurns[Kind comparable](points []candidate, call func(candidate) crashplan.Call, kind func(candidate) Kind) []candidate {
	points = crashplan.InTurns(points, call, kind)
	slices.SortStableFunc(points, func(a, b candidate) int { return cmp.Compare(a.turn, b.turn) })
	return points
}

type callKind struct {
	name, pattern string
	hasExisted    bool
}

func kindsOf(calls []Call) (kinds []callKind) {
	byFile := map[string]string{}
	patterns := map[string]bool{}
	for _, c := range calls {
		file := cmp.Or(c.To, c.File)
		if byFile[file] == "" {
			pattern := filecall.Pattern(file)
			if !patterns[pattern] && len(patterns) >= maxPatterns {
				pattern = "*" + filepath.Ext(pattern)
			}
			patterns[pattern] = true
			byFile[file] = pattern
		}
		kinds = append(kinds, callKind{c.Name, byFile[file], c.address.File != ""})
	}
	return kinds
}
