package check

import (
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"chaosctl/metrics/history"
)

// wrongValue completes a reason with an example of a value that was never written under its key. It returns "" if only its hash is known.
func wrongValue(h *history.History, key, hash string) string {
	valueOf := h.ValueFinder()
	got, isKept := valueOf(hash)
	want, same := "", -1 // the written value with the longest common prefix
	for i := range h.Operations {
		op := &h.Operations[i]
		switch value, isKnown := valueOf(op.Hash); {
		case op.Kind != history.Write:
		case op.Key != key && op.Hash == hash && !isKept && len(hash) >= minHashLength:
			return fmt.Sprintf("; %s has the value of %s", key, op.Key)
		case op.Key == key && isKnown && commonPrefix(got, value) >= same:
			want, same = value, commonPrefix(got, value)
		}
	}
	if !isKept {
		return ""
	}
	return fmt.Sprintf("; %s has %s", key, contrast(got, want, same))
}

// minHashLength tells hashes from the plain values of fields, which many keys share.
const minHashLength = 16

// contrast describes a value by its difference from another one. Their first same bytes are equal; -1 means that there is no other.
func contrast(got, want string, same int) string {
	const excerpt, chance = 16, 4
	whole := quoteValue(got, history.MaxShortValue)
	switch {
	case same < 0:
		return whole
	case max(len(got), len(want)) <= history.MaxShortValue:
		return fmt.Sprintf("%q instead of %q", got, want)
	case same < chance:
		return fmt.Sprintf("%s instead of the %d bytes written", whole, len(want))
	case same == len(got):
		return fmt.Sprintf("only the first %d of the %d bytes written", same, len(want))
	case same == len(want):
		return fmt.Sprintf("%s after the %d bytes written", quoteValue(got[same:], history.MaxShortValue), same)
	}
	return fmt.Sprintf("%s instead of %s after %d equal bytes", quoteValue(got[same:], excerpt), quoteValue(want[same:], excerpt), same)
}

func commonPrefix(a, b string) (length int) {
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return length
}

func quoteValue(value string, longest int) string {
	if utf8.RuneCountInString(value) > longest {
		return fmt.Sprintf("%.*q...", longest, value)
	}
	return strconv.Quote(value)
}

// staleValue completes a reason with the result of a stale read, which may be nil.
func staleValue(h *history.History, read *history.Operation) string {
	if read == nil || read.Hash == "" {
		return ""
	}
	if value, isKept := h.ValueFinder()(read.Hash); isKept && len(value) <= history.MaxShortValue {
		return fmt.Sprintf("; %s still had %q", read.Key, value)
	}
	for i := range slices.Backward(h.Operations) {
		if op := &h.Operations[i]; op.Kind == history.Write && op.Key == read.Key && op.Hash == read.Hash && op.Invoked < read.Returned {
			return fmt.Sprintf("; at %v, %s still had the value written at %v", read.Invoked.Round(time.Millisecond), read.Key, op.Invoked.Round(time.Millisecond))
		}
	}
	return ""
}
