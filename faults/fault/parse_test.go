package fault_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/faults/fault"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type touch struct{ path string }

func (touch) Inject(context.Context, fault.Target) (fault.Injection, error) {
	return nil, errors.ErrUnsupported
}

// touchKind states no ranges, and does not read its duration.
func touchKind() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{Name: "touch", Params: []fault.Param{
			{Name: "node", Default: "any"}, {Name: "path"}, {Name: "times", Default: "01"}, {Name: "for", Default: "1000ms"},
		}},
		New: func(p *fault.Params) fault.Injector {
			p.Node("node")
			p.Number("times", 1, 5)
			return touch{p.Text("path")}
		},
	}
}

func TestValuesSurviveTheCanonicalText(t *testing.T) {
	kinds := []fault.Kind{touchKind()}
	for given, want := range map[string]string{
		`/var/a.b`: "/var/a.b", `http://host:80/x`: "http://host:80/x", `"plain"`: "plain", `""`: "",
		`"a, b) then \"c\"\n"`: "a, b) then \"c\"\n", "\"\x1b[2J\"": "\x1b[2J",
	} {
		f, err := fault.Parse(kinds, "touch(path="+given+")")
		if err != nil {
			t.Fatalf("%s: %v", given, err)
		}
		again, err := fault.Parse(kinds, f.Text)
		if err != nil || f.Injector != (touch{want}) || again.Injector != f.Injector || again.Text != f.Text || strings.ContainsAny(f.Text, "\n\x1b") {
			t.Errorf("%s: got %q with %q, then %q, %v", given, f.Text, f.Injector, again.Text, err)
		}
	}
}

func TestWithChecksAndReplacesParameters(t *testing.T) {
	f, err := fault.Parse([]fault.Kind{touchKind()}, `touch(path="a,times=3",node=02)`)
	if err != nil {
		t.Fatal(err)
	}
	changed, err := f.With(map[string]string{"path": "b c", "for": "3s"})
	if err != nil || changed.Text != `touch(node=2,path="b c",times=1,for=3s)` || changed.Injector != (touch{"b c"}) {
		t.Errorf("got %#v, %v", changed, err)
	}
	for name, want := range map[string]string{"path": "a,times=3", "times": "1", "node": "2", "for": "1s", "other": ""} {
		if got := f.Param(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	for name, value := range map[string]string{"times": "6", "other": ""} {
		_, err := f.With(map[string]string{name: value})
		if refusal, ok := errors.AsType[*fault.ParameterError](err); !ok || refusal.Parameter != name {
			t.Errorf("%s=%s: got %v, want an error of that parameter", name, value, err)
		}
	}
}

func TestParseCompletesAFault(t *testing.T) {
	f, err := fault.Parse([]fault.Kind{touchKind()}, "touch(node=02)")
	if err != nil {
		t.Fatal(err)
	}
	if f.Text != `touch(node=2,path="",times=1,for=1s)` || f.Duration != time.Second || f.Spec.ConflictKey != "touch" || !f.Spec.Coverage.Overlap {
		t.Errorf("got %#v", f)
	}
	const want = "fault touch: node=2 is not in a cluster of 2: give any, peer, primary, or a node number"
	if err := f.CheckNodes(2); err == nil || err.Error() != want || f.CheckNodes(3) != nil {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestParseRejects(t *testing.T) {
	for text, want := range map[string]string{
		"touch(times=6)":  "times=6 is out of range: give a number from 1 to 5",
		`touch(for="\n")`: `for="\n" is not a duration`,
		`touch(path="a)`:  "a closing quote",
		"touch(path=" + strings.Repeat("a", 4097) + ")": "at most 4096 bytes",
	} {
		if _, err := fault.Parse([]fault.Kind{touchKind()}, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20s: got %.200v, want %s", text, err, want)
		}
	}
}

func TestValidate(t *testing.T) {
	if err := touchKind().Validate(); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(*fault.Kind){
		`invalid name "../x"`:    func(k *fault.Kind) { k.Spec.Name = "../x" },
		`"then" has a meaning`:   func(k *fault.Kind) { k.Spec.Name = "then" },
		`"none" has a meaning`:   func(k *fault.Kind) { k.Spec.Aliases = []string{"none"} },
		"is declared twice":      func(k *fault.Kind) { k.Spec.Params[1].Name = "node" },
		"soon is not a duration": func(k *fault.Kind) { k.Spec.Params[3].Default = "soon" },
		"does not declare it":    func(k *fault.Kind) { k.Spec.Params = k.Spec.Params[1:] },
		"no function New":        func(k *fault.Kind) { k.New = nil },
		"is no alias":            func(k *fault.Kind) { k.AliasParams = map[string]map[string]string{"poke": {"node": "1"}} },
	} {
		k := touchKind()
		change(&k)
		if err := k.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestHintsForUsualMistakes(t *testing.T) {
	t.Parallel()
	for text, hint := range map[string]string{
		"kill,pause": "repeat --fault", "kill(node=1),pause": "repeat --fault", "pause(for=2 s)": "without a space", "pause(for=1s,,": "write name or",
	} {
		if _, err := fault.Parse(nil, text); err == nil || !strings.Contains(err.Error(), hint) {
			t.Errorf("%s: got %v, want the hint %q", text, err, hint)
		}
	}
}
