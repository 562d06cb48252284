package describe_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/describe"
)

const knownEntry = "  - signature: \"lost: a\"\n    faults: [kill]\n    note: 12\n"

func TestParseKnown(t *testing.T) {
	t.Parallel()
	want := []system.KnownFailure{{Signature: "lost: a", Note: "12", Faults: []string{"kill"}}}
	for _, text := range []string{
		knownEntry, "known:\n" + knownEntry, "\ufeffknown:\r\n" + strings.ReplaceAll(knownEntry, "\n", "\r\n"),
		`[{"signature": "lost: a ", "faults": ["kill"], "note": "12"}]`,
	} {
		if got, err := describe.ParseKnown(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"":                                       "<nil>",
		"# all fixed\n":                          "<nil>",
		"known:\n":                               "<nil>",
		"lost":                                   "line 1, column 1: it must be a list",
		"knwon: []":                              "did you mean known?",
		knownEntry + "  - note: x":               "line 4, column 3: known.2.signature: it is missing",
		"- {signature: a, fault: [kill]}":        `line 1, column 18: unknown key "fault": did you mean faults?`,
		"- {signature: a, faults: kill}":         "known.1.faults: it must be a list",
		"- {signature: a, faults: [kill(a=b)]}":  "without parameters",
		"- {signature: a, faults: [none, kill]}": "none must stand alone",
		strings.Repeat(knownEntry, 201):          "up to 200 entries",
	} {
		if _, err := describe.ParseKnown(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.80q: error %v, want %q", text, err, want)
		}
	}
}

func TestDescriptionNamesFailures(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(valid+"regressions: ../old\nknown:\n"+knownEntry, "/project/chaos")
	if err != nil {
		t.Fatal(err)
	}
	if k := d.Kind(); k.Regressions != "/project/old" || len(k.Known) != 1 {
		t.Errorf("regressions %q, known %v", k.Regressions, k.Known)
	}
	_, err = describe.Parse("attach: {unit: kv, nodes: [{address: '127.0.0.1:1'}]}\nregressions: old\n", ".")
	if !strings.Contains(fmt.Sprint(err), "line 2, column 1: regressions: an existing service takes no regressions") {
		t.Errorf("error %v", err)
	}
}
