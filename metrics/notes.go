package metrics

import "slices"

// NoteKind says where a report puts a note. Most notes have none.
type NoteKind string

// The kinds of notes.
const (
	AdviceNote NoteKind = "advice" // suggests a change of the service or its description
	DetailNote NoteKind = "detail" // explains a default, which the short result leaves out
	LabNote    NoteKind = "lab"    // names the checks that the lab does not allow
)

// AddNote adds a note of a kind, unless the summary has it already.
func (s *Summary) AddNote(kind NoteKind, text string) {
	s.Notes = withNew(s.Notes, text)
	if kind == "" {
		return
	}
	if s.NotesByKind == nil {
		s.NotesByKind = map[NoteKind][]string{}
	}
	s.NotesByKind[kind] = withNew(s.NotesByKind[kind], text)
}

// KindOfNote returns the kind of one of Notes, or "".
func (s Summary) KindOfNote(text string) NoteKind {
	for kind, notes := range s.NotesByKind {
		if slices.Contains(notes, text) {
			return kind
		}
	}
	return ""
}
