package cli

import (
	"strings"
	"testing"
	"unicode/utf8"

	"chaosctl/runner/tools/doctor"
)

func TestDiagnosisFitsItsColumnsAndLosesNothing(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a cause ", 30) + "\x1b" + strings.Repeat("ü", 250)
	d := diagnosis{notes: []string{long}, faults: []doctor.FaultSupport{
		{Fault: "kill", Supported: true},
		{Fault: "partition", Detail: long, Remedy: "load it"},
		{Fault: strings.Repeat("n", 64), Detail: long, Remedy: "load it"},
	}}
	var out strings.Builder
	if err := d.print(&out, formatText); err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(out.String(), "\n") {
		if utf8.RuneCountInString(line) > 100 {
			t.Errorf("too long: %s", line)
		}
	}
	for text, want := range map[string]int{"ü": 500, "cause": 60, "\x1b": 0, "Remedy: load it": 1, "see partition": 1} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%q occurs %d times, want %d:\n%s", text, got, want, &out)
		}
	}
}
