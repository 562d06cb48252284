package request

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster"
)

// meaning is the effect of an operation according to its answer.
type meaning int

const (
	unknown meaning = iota // it may have taken effect
	notLeader
	mismatch
	notFound
	refused
	done
)

// patternList describes responses with the same meaning.
type patternList struct {
	key      string
	meaning  meaning
	patterns []string
	isOwn    bool // the description has it
}

// classifier finds the meaning of responses.
type classifier struct {
	lists   []patternList // those of the description, and then the defaults
	success string        // the code that usually means success
}

func newClassifier(s Spec, mismatches []string) classifier {
	c := classifier{success: "2xx"}
	defaults := map[meaning]string{notFound: "404", refused: "4xx", done: c.success}
	if s.form() == commandForm {
		c.success = "0"
		defaults = map[meaning]string{done: c.success}
	}
	// Failures come before success, because a service may say 200 and then name an error.
	own := []patternList{
		{"unknown", unknown, s.Unknown, true}, {"not_leader", notLeader, s.NotLeader, true}, {"mismatch", mismatch, s.Mismatch, true},
		{"too_old", mismatch, s.TooOld, true}, {"not_found", notFound, s.NotFound, true}, {"refused", refused, s.Refused, true},
		{"ok", done, s.OK, true},
	}
	for _, list := range own {
		list.patterns = slices.Clone(list.patterns)
		c.lists = append(c.lists, list)
	}
	if s.form() == httpForm && s.Mismatch == nil && s.TooOld == nil {
		c.lists = append(c.lists, patternList{"mismatch", mismatch, mismatches, false})
	}
	for _, list := range own {
		if pattern, hasDefault := defaults[list.meaning]; hasDefault && list.patterns == nil {
			list.patterns = []string{pattern}
			list.isOwn = false
			c.lists = append(c.lists, list)
		}
	}
	return c
}

// meaning returns the meaning of an answer. If several lists have it, words win over codes and these over classes of codes, then the lists of
// the definition over the defaults, and then the first list.
func (c classifier) meaning(a Response) meaning {
	for _, kind := range []patternKind{inText, code, codeClass} {
		for _, list := range c.lists {
			for _, pattern := range list.patterns {
				isError := list.meaning == done && kind == inText && !matches(a, c.success) // which may contain words of success
				if kindOf(pattern) == kind && matches(a, pattern) && !isError {
					return list.meaning
				}
			}
		}
	}
	return unknown
}

// isListed reports whether the description names a response by its status or its text. A class such as 4xx names none.
func (c classifier) isListed(a Response) bool {
	return slices.ContainsFunc(c.lists, func(list patternList) bool {
		return list.isOwn && slices.ContainsFunc(list.patterns, func(pattern string) bool { return kindOf(pattern) != codeClass && matches(a, pattern) })
	})
}

// hasWords reports whether the meaning of a response may depend on its text.
func (c classifier) hasWords() bool {
	isWord := func(pattern string) bool { return kindOf(pattern) == inText }
	return slices.ContainsFunc(c.lists, func(list patternList) bool { return slices.ContainsFunc(list.patterns, isWord) })
}

// outcome returns the effect of a request, given its response or the reason why it has none.
func (c classifier) outcome(got Response, err error) cluster.WriteResult {
	m := unknown
	if err == nil {
		m = c.meaning(got)
	} else if got.isUnseen {
		m = refused
	}
	if m == done {
		return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: got.Code}
	}
	result := cluster.WriteResult{
		Outcome: cluster.Refused, Code: got.Code, Body: got.head(), Err: err,
		NotLeader: m == notLeader, Mismatch: m == mismatch, NotFound: m == notFound,
	}
	if got.IsRedirect() {
		location, _, _ := strings.Cut(got.Header.Get("Location"), "?") // a query may have a token
		result.Body = strings.TrimSuffix(fmt.Sprintf("redirect to %.200s: %s", location, result.Body), ": ")
	}
	if m == unknown {
		result.Outcome = cluster.Unknown
	}
	return result
}

type patternKind int

const (
	inText    patternKind = iota // in the answer; "" means an answer without text
	code                         // such as 200
	codeClass                    // such as 2xx
)

func kindOf(pattern string) patternKind {
	number, isClass := strings.CutSuffix(pattern, "xx")
	switch _, err := strconv.Atoi(number); {
	case err != nil:
		return inText
	case isClass:
		return codeClass
	}
	return code
}

func matches(a Response, pattern string) bool {
	got := strconv.Itoa(a.Code)
	switch kindOf(pattern) {
	case codeClass:
		return len(got) == len(pattern) && got[0] == pattern[0]
	case code:
		return got == pattern
	default:
		if pattern == "" {
			return strings.TrimSpace(a.Text) == ""
		}
		return strings.Contains(a.Text, pattern) || strings.Contains(a.Stderr, pattern)
	}
}
