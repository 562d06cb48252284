package oldformat

import "strings"

// Up to 7dbf5638, these facts were stored only as sentences. Today's sentences may change, but the ones here must not.

// NoteKind returns the kind of a note in a summary without the key notes_by_kind, or "".
func NoteKind(note string) string {
	switch {
	case strings.HasPrefix(note, "not tested in "):
		return "lab"
	case strings.HasPrefix(note, "a missing statement"), strings.HasPrefix(note, "a hang followed"):
		return "advice"
	}
	return ""
}

// AwaitsRestart derives the key awaits_restart of an excuse from its reason.
func AwaitsRestart(reason string) bool {
	return strings.HasPrefix(reason, "may refuse requests until its restart after ")
}
