// Package search finds the memories that match a query best in the full-text index of any store. server/docs/search.md describes
// the ranking and the limits.
package search

import (
	"cmp"
	"slices"

	"chaosctl/server/internal/fulltext"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// Index is one snapshot of the memories of a store and of their full-text index. Each memory has a row number. It gets a
// higher one when its text changes.
type Index interface {
	// Matches returns the newest rows that may contain all terms of a bit set of indexes into Query.Terms, newest first. It
	// may return more than limit.
	Matches(terms uint64, limit int) ([]int64, error)
	// InNamespace returns the rows of a namespace with the highest priority, at most limit.
	InNamespace(name string, limit int) ([]int64, error)
	// Read calls a function for each of some rows that meets all conditions of the query other than its terms.
	Read(rows []int64, each func(Row)) error
	// Memories returns the memories of some rows in the same order.
	Memories(rows []int64) ([]memory.Memory, error)
}

// Row is a memory that may match.
type Row struct {
	Number int64
	Texts  [3][]byte // title, content and tags; they change after the call
	// IsExact is set if the row contains all terms for which Matches returned it. Otherwise, its texts decide.
	IsExact bool
	Boost   float64 // from memory.Boost
	Tier    memory.Tier
}

// Corpus holds the statistics that the ranking needs.
type Corpus struct {
	Rows, Words float64
	Newest      float64 // highest row number
}

// Query is a query with its terms.
type Query struct {
	store.SearchQuery
	Terms []fulltext.Term // from ParseTerms
}

// ParseTerms returns the terms of a query.
func ParseTerms(q store.SearchQuery) []fulltext.Term {
	if q.Recall {
		return fulltext.ParseContext(q.Text)
	}
	return fulltext.ParseQuery(q.Text)
}

// Limits bounds the work of a search, because to rank every memory with a common word takes far too long.
type Limits struct {
	PerTerm  int // newest matches read for each term
	AllTerms int // matches read for all terms together, approximately
	Lookups  int // candidates whose conditions are checked
	ScoreAll int // up to this many candidates, all are scored
	Scored   int // otherwise, this many are scored
}

// QuickLimits returns the limits of most searches.
func QuickLimits() Limits {
	return Limits{PerTerm: 2048, AllTerms: 8192, Lookups: 2048, ScoreAll: 768, Scored: 512}
}

// thoroughLimits apply if the conditions of a query leave too few results within the quick limits.
func thoroughLimits() Limits {
	return Limits{PerTerm: 65_536, AllTerms: 262_144, Lookups: 65_536, ScoreAll: 8192, Scored: 4096}
}

// minPerTerm overrides Limits.AllTerms for queries with many terms.
const minPerTerm = 256

// Searcher runs one search.
type Searcher struct {
	index  Index
	corpus Corpus
	q      Query
	terms  []fulltext.Term // those that some memory contains
	// Work counts the rows that the search has read.
	Work struct{ Postings, Lookups, Scored int }
}

// New returns a searcher.
func New(index Index, corpus Corpus, q Query) *Searcher {
	return &Searcher{index: index, corpus: corpus, q: q}
}

// Search returns the best results.
func (s *Searcher) Search() ([]store.SearchResult, error) {
	if s.corpus.Rows == 0 {
		return nil, nil
	}
	hits, complete, err := s.Find(QuickLimits())
	if err == nil && !complete && len(hits) < s.q.Limit {
		hits, _, err = s.Find(thoroughLimits())
	}
	if err != nil {
		return nil, err
	}
	return s.rank(hits)
}

// Find returns hits in storage order. Complete means that no other memory can be among the best.
func (s *Searcher) Find(limits Limits) (hits []Hit, complete bool, err error) {
	terms, err := s.readTerms(limits)
	if err != nil || len(terms) == 0 {
		return nil, true, err
	}
	candidates, allMatches, err := s.findCandidates(terms, limits)
	if err != nil {
		return nil, false, err
	}
	scorer := newScorer(s, terms, limits)
	if complete, err = scorer.scoreBest(candidates); err != nil {
		return nil, false, err
	}
	slices.SortFunc(scorer.hits, func(a, b Hit) int { return cmp.Compare(a.Row, b.Row) })
	return scorer.hits, complete && allMatches, nil
}

func (s *Searcher) rank(hits []Hit) ([]store.SearchResult, error) {
	inputs := make([]memory.RankInput, len(hits))
	for i, h := range hits {
		inputs[i] = h.RankInput
	}
	ranked := memory.Rank(inputs, s.q.Limit)
	rows := make([]int64, len(ranked))
	for i, r := range ranked {
		rows[i] = hits[r.Index].Row
	}
	memories, err := s.index.Memories(rows)
	if err != nil {
		return nil, err
	}
	found := make([]store.SearchResult, len(memories))
	for i, m := range memories {
		found[i] = store.SearchResult{Memory: m, Score: ranked[i].Score}
	}
	return found, nil
}

// Namespaces returns the namespaces to search, or nil for all.
func Namespaces(q store.SearchQuery) []string {
	switch {
	case q.Namespace == nil:
		return nil
	case q.Recall:
		return memory.SelfAndAncestors(*q.Namespace)
	default:
		return []string{*q.Namespace}
	}
}
