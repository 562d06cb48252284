package metrics

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// proposal is an entry that would accept a new failure.
type proposal struct {
	KnownFailure
	of      failureName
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
	own := proposal{KnownFailure: KnownFailure{Signature: s.Signature, Scope: s.Scope}, of: failureName{s.Signature, s.Scope}}
	for _, w := range suspectsOf(r, s) {
		own.roles = withNew(own.roles, rolesHitBy(w, r.Roles)...)
	}
	if s.Request != "" {
		return []proposal{own.atRequest(r, s)}
	}
	if len(s.Candidates) > 0 && s.hasFrame() {
		own.candidates = s.Candidates[0].Requests
	}
	// A library has the same message for all requests, so that alone would also accept the crashes at other ones.
	mayBeAtAnyRequest := s.Checker == unexpectedExitCheck && len(s.Candidates) > 0 && !s.hasFrame()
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
	var kinds []string
	for _, w := range suspects {
		kinds = withNew(kinds, KindsIn(w.Fault)...)
	}
	own = own.naming(kinds)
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
	var kinds []string
	for _, w := range suspectsOf(r, s) {
		kinds = withNew(kinds, KindsIn(w.Fault)...)
	}
	return p.naming(kinds)
}

func (p proposal) naming(kinds []string) proposal {
	if len(kinds) == 0 {
		kinds = []string{noFault}
	}
	p.Faults = slices.Sorted(slices.Values(kinds))
	p.kinds = p.Faults
	return p
}

// replaces reports whether an entry makes another one needless. Trials will show that for a chain that has its faults.
func (p proposal) replaces(other proposal) bool {
	accepts := func(request string) bool { return p.acceptsAnyFaultAt("", request) }
	if p.Signature.Matches(other.Signature) && slices.ContainsFunc(other.candidates, accepts) {
		return true
	}
	if other.isGuess && !p.isGuess {
		other.Disk = ""
	}
	isAtSameRequest := p.Request == other.Request || coversRequest(p.Request, other.Request)
	isAsBroad := p.Request == "" && len(p.Faults) == 0 && p.Role == "" || isAtSameRequest && len(p.Faults) <= len(other.kinds)
	if p.Request != "" && len(p.Faults) == 0 && len(other.Faults) > 0 { // only the other one accepts operations without a link
		return false
	}
	hasScope := p.covers(other.Scope) && !p.hidesLoss(other.Scope)
	hasRole := p.Role == "" || p.Role == other.Role || other.isGuess
	return p.Signature == other.Signature && hasScope && includes(other.kinds, p.Faults) && isAsBroad && hasRole
}

// The numbers of requests with one failure that make it a bug of their whole link or operation.
const (
	requestsOfLink      = 3 // a client that never reconnects has an outage or a crash at each request
	requestsOfOperation = 2 // a missing transaction or a blind retry breaks an invariant at each later request
)

// withWider adds an entry for each link and each operation that has enough guilty requests.
func withWider(all []proposal) []proposal {
	requests := map[failureName][]string{}
	for _, p := range all {
		request, enough := p.Request, requestsOfLink
		switch {
		case request == "":
			continue
		case !p.hasOperations:
			p.Request = linkOf(request) + ": " + anyRequest
		case p.Operation != "" && len(p.Faults) == 0:
			p.Request, enough = anyRequest, requestsOfOperation
		default:
			continue
		}
		name := failureName{p.Signature, p.Scope}
		if !slices.ContainsFunc(requests[name], func(other string) bool { return isSameRequest(other, request) }) {
			requests[name] = append(requests[name], request)
		}
		if len(requests[name]) == enough {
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

// needed returns the fewest entries that accept all failures.
func (all proposals) needed() (kept []proposal) {
	var sorted []proposal
	for _, p := range all {
		sorted = append(sorted, p)
	}
	rank := func(p proposal) []int {
		isWide := p.Request == anyRequest || strings.HasSuffix(p.Request, ": "+anyRequest)
		lacksOperation := p.hasOperations && p.Operation == ""
		return []int{
			countIf(p.isGuess), countIf(len(p.candidates) > 0), len(p.kinds), countIf(p.Request != ""), countIf(!isWide),
			countIf(lacksOperation),
			-strings.Count(p.Request, "*"), countIf(p.Role != ""), countIf(p.Writes == ""), countIf(p.Scope != p.of.scope),
		}
	}
	byRank := func(a, b proposal) int {
		return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	}
	slices.SortFunc(sorted, byRank)
	sorted = withWider(withRoles(sorted))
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
			return !f.Known && f.Signature == p.of.signature && f.Overlaps(p.of.scope) && (f.Request == "") == (p.Request == "")
		})
		if i >= 0 && len(failures[i].Entries) < MaxKeys {
			p.Note = failures[i].Title
			failures[i].Entries = append(failures[i].Entries, p.KnownFailure)
		}
	}
}
