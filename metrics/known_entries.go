package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/metrics/failure"
)

// proposal is an entry that would accept a new failure.
type proposal struct {
	KnownFailure
	of      failure.ID
	kinds   []string // all by which an entry can name its faults
	isGuess bool     // it names several faults of a chain, which no trial has told apart

	roles      []string // that its suspects have hit
	candidates []string // of a crash in an own function, whose entry for any of these requests accepts it

	hasOperations bool // it is about the data of operations, and no outage or crash
}

// genericError matches the messages with which unrelated operations fail alike.
var genericError = regexp.MustCompile(`(?i)^\W*\w*\W*$|internal (server )?error|unavailable|bad gateway|time(d )?out`)

// proposalsFor returns an entry for each case in which a failure has happened. An entry for a kill accepts no loss at a power cut, which
// may be a missing sync. So a failure that also happens at a milder fault needs one for each.
func proposalsFor(r Record, s Symptom) (all []proposal) {
	own := proposal{KnownFailure: KnownFailure{Signature: s.Signature, Scope: s.Scope}, of: s.ID()}
	for _, w := range suspectsOf(r, s) {
		own.roles = withNew(own.roles, rolesHitBy(w, r.Roles)...)
	}
	if s.Checker == DuplicatesCheck {
		own.Scope = Scope{}
		return []proposal{own}
	}
	if s.Request != "" {
		return []proposal{own.atRequest(r, s)}
	}
	if len(s.Candidates) > 0 && s.Signature.HasFrame() {
		own.candidates = s.Candidates[0].Requests
	}
	// A library has the same message for all requests, so that alone would also accept the crashes at other ones.
	mayBeAtAnyRequest := s.Checker == unexpectedExitCheck && len(s.Candidates) > 0 && !s.Signature.HasFrame()
	if s.Message != "" && !mayBeAtAnyRequest {
		if r.Family == "" && !genericError.MatchString(s.Message) { // the workload decides whether a write or an overwrite meets it
			own.Operation = ""
		}
		return []proposal{own}
	}
	for i, c := range diagnosisOf(r, s).Cases {
		p := own.naming(c.Cause.Faults)
		p.isGuess = !c.Cause.Shown
		if i == 0 {
			all = append(all, p)
		}
		p.Disk = c.Disk
		p.Role = cmp.Or(c.Role, s.Role)
		p.Writes = cmp.Or(c.Writes, s.Writes)
		all = append(all, p)
	}
	if len(all) > 0 {
		return all
	}
	if s.Suspects == nil {
		return []proposal{own.naming(kindsBefore(r, s))}
	}
	suspects := suspectsOf(r, s)
	own = own.naming(namedKinds(suspects))
	own.kinds = withNew(kindsOf(suspects...), own.kinds...)
	own.isGuess = !areOfOneKind(suspects)
	return []proposal{own}
}

// atRequest names faults only if the request does not explain all failed operations.
func (p proposal) atRequest(r Record, s Symptom) proposal {
	p.Signature = s.Signature.WithAnyMessage()
	p.Disk = ""
	p.hasOperations = s.Message == "" && s.Checker != RecoveryTimeCheck && !isCrash(s)
	if !s.IsUnlinked {
		return p
	}
	if s.Cause.Shown {
		return p.naming(s.Cause.Faults)
	}
	return p.naming(namedKinds(suspectsOf(r, s)))
}

func (p proposal) naming(kinds []string) proposal {
	p.Faults = asEntryFaults(kinds)
	p.kinds = p.Faults
	return p
}

// replaces reports whether an entry makes another one needless. Trials will show that for a chain that has its faults.
func (p proposal) replaces(other proposal) bool {
	accepts := func(request string) bool {
		return p.acceptsAnyFaultAt(Symptom{Signature: other.Signature}, "", request)
	}
	if slices.ContainsFunc(other.candidates, accepts) {
		return true
	}
	if other.isGuess && !p.isGuess {
		other.Disk = ""
	}
	isAsBroad := p.Request == "" && len(p.Faults) == 0 && p.Role == "" || p.Request.Covers(other.Request) && len(p.Faults) <= len(other.kinds)
	if p.Request != "" && len(p.Faults) == 0 && len(other.Faults) > 0 { // only the other one accepts operations without a link
		return false
	}
	hasRole := p.Role == "" || p.Role == other.Role || other.isGuess
	return p.ID().Is(other.ID(), failure.Covering&^failure.Reworded) && includes(other.kinds, p.Faults) && isAsBroad && hasRole
}

// The numbers of requests with one failure that make it a bug of their whole link or operation.
const (
	requestsOfLink      = 3 // a client that never reconnects has an outage or a crash at each request
	requestsOfOperation = 2 // a missing transaction or a blind retry breaks an invariant at each later request
)

// withWider adds an entry for each link and each operation that has enough guilty requests.
func withWider(all []proposal) []proposal {
	requests := map[failure.ID][]failure.Request{}
	for _, p := range all {
		request, enough := p.Request, requestsOfLink
		switch {
		case request == "", request.IsRace():
			continue
		case !p.hasOperations:
			p.Request = request.WholeLink()
		case p.Operation != "" && len(p.Faults) == 0:
			p.Request, enough = failure.AnyRequest, requestsOfOperation
		default:
			continue
		}
		wide := p.ID()
		if !slices.ContainsFunc(requests[wide], request.Overlaps) {
			requests[wide] = append(requests[wide], request)
		}
		if len(requests[wide]) == enough {
			all = append(all, p)
		}
	}
	return all
}

// withRoles narrows an entry for a fault at several roles to the one that has been enough in another cycle.
func withRoles(all []proposal) []proposal {
	narrowed := slices.Clone(all)
	for i, p := range all {
		isEnough := func(other proposal) bool {
			return other.Signature == p.Signature && slices.Contains(p.roles, other.Role)
		}
		if j := slices.IndexFunc(all, isEnough); j >= 0 && p.Role == "" && p.Request == "" {
			narrowed[i].Role = all[j].Role
		}
	}
	return narrowed
}

// proposals holds each proposal once, under its text.
type proposals map[string]proposal

func (all proposals) add(r Record, s Symptom) {
	for _, p := range proposalsFor(r, s) {
		all[fmt.Sprint(p)] = p
	}
}

// needed returns the fewest entries that accept all failures.
func (all proposals) needed() (kept []proposal) {
	rank := func(p proposal) []int {
		isWide := p.Request == failure.AnyRequest || p.Request == p.Request.WholeLink()
		lacksOperation := p.hasOperations && p.Operation == ""
		return []int{
			countIf(p.isGuess), countIf(len(p.candidates) > 0), len(p.kinds), countIf(p.Request != ""), countIf(!isWide),
			countIf(lacksOperation),
			-strings.Count(string(p.Request), "*"), countIf(p.Role != ""), countIf(p.Writes == ""), countIf(p.Scope != p.of.Scope),
		}
	}
	byRank := func(a, b proposal) int {
		return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	}
	sorted := withWider(withRoles(slices.SortedFunc(maps.Values(all), byRank)))
	slices.SortFunc(sorted, byRank)
	for _, p := range sorted {
		if !slices.ContainsFunc(kept, func(other proposal) bool { return other.replaces(p) }) {
			kept = append(kept, p)
		}
	}
	return kept
}

// addTo lists each needed entry under one failure.
func (all proposals) addTo(failures []Failure) {
	for _, p := range all.needed() {
		i := slices.IndexFunc(failures, func(f Failure) bool {
			isTracedAlike := (f.Request == "") == (p.Request == "") || f.Checker == DuplicatesCheck
			return !f.Known && f.ID().Is(p.of, failure.Overlapping) && isTracedAlike
		})
		if i >= 0 && len(failures[i].Entries) < MaxKeys {
			p.Note = failures[i].Title
			failures[i].Entries = append(failures[i].Entries, p.KnownFailure)
		}
	}
}
