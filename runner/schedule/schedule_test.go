package schedule

import (
	"strings"
	"testing"

	"chaosctl/faults/fault"
)

func kinds() []fault.Kind {
	return []fault.Kind{{
		Spec: fault.Spec{Name: "say", Params: []fault.Param{{Name: "text", Default: "hi"}}},
		New:  func(*fault.Params) fault.Injector { return noFault{} },
	}}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]struct {
		name, printed string
		rounds        int
	}{
		" none ":                               {"none", "none", 1},
		"none with(writes=5)":                  {"none", "none with(writes=5)", 1},
		`say(text="a then \" and b") then say`: {"say+say", `say(text="a then \" and b") then say(text=hi)`, 2},
	} {
		s, err := Parse(kinds(), text)
		if err != nil || s.Name != want.name || s.String() != want.printed || len(s.Rounds) != want.rounds || s.Text != text ||
			s.IsControl() != (want.name == "none") {
			t.Errorf("%s: got %#v, %v", text, s, err)
		}
	}
}

func TestParseRejects(t *testing.T) {
	for text, want := range map[string]string{
		"none then say":             "cannot be combined",
		"say and none":              "cannot be combined",
		"none then none":            "cannot be combined",
		"say and say":               "cannot be active at the same time",
		`say with(workload="a b")`:  "is not a name",
		`say(text="open then say()`: "a closing quote",
	} {
		if _, err := Parse(kinds(), text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
