package secret

import (
	"slices"
	"sync"

	"chaosctl/internal/stdlib/each"
)

// maxLearnedParts bounds one generation of a learnedSet. Some services change a cookie with every response.
const maxLearnedParts = 1 << 18

// learnedSet holds the secrets that a service has handed out. When it is full, it drops those that were not used for the longest.
type learnedSet struct {
	mu              sync.RWMutex    // guards the fields below
	values          map[string]bool // of current
	current, former *matcher        // may be nil
	detected        *matcher        // of the settings, and never dropped; may be nil
	guessed         []string        // the values of detected
	savedUse        map[string]strength
}

// Learner is an adapter that gets secrets from its service, such as session cookies.
type Learner interface {
	// ReportSecretsTo must precede the first request.
	ReportSecretsTo(r *Redactor)
}

// Learning returns a redactor with the same secrets, to which Learn can add. It is for text from a service, so it also removes the
// credentials that such text spells out, and the rows that errors of databases quote.
func (r *Redactor) Learning() *Redactor {
	learning := &Redactor{}
	if r != nil {
		*learning = *r
	}
	learning.learned = &learnedSet{}
	return learning
}

// LearnFrom has an adapter report its secrets, if it is a Learner.
func (r *Redactor) LearnFrom(adapter any) {
	if l, ok := adapter.(Learner); ok && r != nil && r.learned != nil {
		l.ReportSecretsTo(r)
	}
}

// Learn adds a secret to a redactor from Learning. Call it at each use of the secret. Fields that checkers compare keep it, because
// a cookie may repeat a key.
func (r *Redactor) Learn(value string) {
	if len(value) < MinSearched {
		return
	}
	s := r.learned
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values[value] {
		return
	}
	if s.current == nil || len(s.current.parts) > maxLearnedParts {
		s.former = s.current
		s.current = &matcher{parts: map[string]bool{}}
		s.values = map[string]bool{}
	}
	s.values[value] = true
	value = value[:min(len(value), MaxSize)]
	s.current.add(value[:min(len(value), longPart)], shortPart) // a message that is cut may end with its start
	forms := slices.Concat([]string{value}, escaped(value), inBase64(value))
	for _, form := range slices.Compact(slices.Sorted(slices.Values(forms))) {
		for ; len(form) > longPart; form = form[min(shortPart, len(form)-longPart):] { // overlapping parts cover it with few entries
			s.current.add(form[:longPart], longPart)
		}
		s.current.add(form, longPart)
	}
}

// LearnDetected adds the credentials of the settings to a redactor from Learning. They are guesses, so it leaves out short values
// and parts, which would garble messages. As with Learn, fields that checkers compare keep them.
func (r *Redactor) LearnDetected(found Credentials) {
	s := r.learned
	s.mu.Lock()
	defer s.mu.Unlock()
	if found.savedUse != nil {
		s.savedUse = found.savedUse
	}
	s.guessed = each.AppendNew(s.guessed, each.Filter(found.Searched, func(value string) bool { return len(value) >= MinSearched })...)
	if len(s.guessed) > 0 {
		s.detected = &NewPageRedactor(s.guessed...).text
	}
}

// LearnedText is Text without the declared secrets.
func (r *Redactor) LearnedText(text string) string {
	s := r.learned
	if s == nil {
		return text
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range []*matcher{s.current, s.former, s.detected} {
		if m != nil {
			text = m.replace(text)
		}
	}
	return text
}

func (s *learnedSet) isEmpty() bool {
	if s == nil {
		return true
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current == nil && s.detected == nil
}
