// Package known words what all reports say about known failures.
package known

import (
	"fmt"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
)

// Split separates the known failures from the others.
func Split(all []metrics.Failure) (others, known []metrics.Failure) {
	for _, f := range all {
		if f.Known {
			known = append(known, f)
		} else {
			others = append(others, f)
		}
	}
	return others, known
}

// Cycles returns the number of cycles that have only known failures.
func Cycles(s metrics.Summary) (sum int) {
	for _, f := range s.Faults {
		sum += f.KnownCycles
	}
	return sum
}

// Describe returns a sentence for each known failure that appeared, and those of Unmatched. They may have control characters.
func Describe(s metrics.Summary) (sentences []string) {
	total := 0
	for _, f := range s.Faults {
		total += f.TotalCycles
	}
	_, known := Split(s.Failures)
	for _, f := range known {
		sentences = append(sentences, withNote(fmt.Sprintf("%s, in %d of %d cycles (cycle %d)", f.Heading(f.Title), f.Cycles, total, f.Cycle), f.Note, f.Title))
	}
	return append(sentences, Unmatched(s)...)
}

// Unmatched returns a sentence for each entry that did not appear, that covers several failures, or whose signature belongs to a new failure.
func Unmatched(s metrics.Summary) (sentences []string) {
	for _, k := range s.Known {
		switch {
		case k.Mismatch != "" && k.Cycles > 0:
			sentences = append(sentences, fmt.Sprintf("did not match every time: %s: %s", k.Signature, k.Mismatch))
		case k.Mismatch != "":
			sentences = append(sentences, fmt.Sprintf("did not match: %s: %s", k.Signature, k.Mismatch))
		case len(k.Narrower) > 0:
			sentences = append(sentences, fmt.Sprintf("covers %d different failures: %s", len(k.Narrower), k.Signature))
		case k.Cycles == 0:
			text := "did not appear: " + Name(k.ID())
			if len(k.Faults) > 0 {
				text += " " + list(k.Faults)
			}
			sentences = append(sentences, withNote(text, k.Note, ""))
		}
	}
	return sentences
}

// Name returns a signature with all of its scope that sets it apart.
func Name(id failure.ID) string {
	name := id.Heading(string(id.Signature))
	switch {
	case id.Request != "":
		return name + " at " + string(id.Request)
	case id.Role != "":
		return name + " at " + id.Role
	}
	return name
}

func withNote(text, note, title string) string {
	if note == "" || note == title {
		return text
	}
	return text + "; note: " + note
}
