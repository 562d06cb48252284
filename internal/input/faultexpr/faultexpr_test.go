package faultexpr_test

import (
	"fmt"
	"testing"

	"chaosctl/internal/input/faultexpr"
)

func TestReadFindsOnlyRealParameters(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`f(end=kill)`:                     "kill",
		` f ( a = 1 , end = kill ) `:      "kill",
		`f(end="kill")`:                   "kill",
		`f(send=kill)`:                    "",
		`f(request="a,end=kill,b")`:       "",
		`f(file="a\",end=kill)",end=x)`:   "x",
		`f(token=[a secret],end=kill)`:    "kill",
		`f(end=kill,file="cut off`:        "kill",
		`f with free text from a program`: "",
	} {
		if f := faultexpr.Read(text); f.Kind != "f" || f.Param("end") != want || f.Has("end") != (want != "") {
			t.Errorf("%s: got %#v, want the kind f and end=%q", text, f, want)
		}
	}
}

func TestChangesLeaveTheOriginal(t *testing.T) {
	t.Parallel()
	const text = `f(request=*,n=1)`
	f := faultexpr.Read(text)
	for want, got := range map[string]faultexpr.Fault{
		`f(request="GET /a,b",n=1)`: f.With("request", "GET /a,b"),
		`f(request=*,n=1,x="")`:     f.With("x", ""),
		`f(n=1)`:                    f.Without("request"),
		`f(request=*)`:              f.Only("request", "other"),
		`f`:                         f.Only(),
		text:                        f,
	} {
		if got.String() != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSplit(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`none with(writes=5)`:                               `[] with(writes=5)`,
		`a(x="b then c with(burst=1)") then  at once d`:     `[a(x="b then c with(burst=1)") d] `,
		`after 1s on log "x and y" a and b with (burst=20)`: `[a b] with(burst=20)`,
		`android then without`:                              `[android without] `,
	} {
		s := faultexpr.Split(text)
		if got := fmt.Sprint(s.Faults(), s.Settings()); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzValueSurvivesItsText(f *testing.F) {
	for _, value := range []string{"", "*", `a" then b`, "x,y=z)", "\\", "\xff\n", " with(a=1)"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		value = value[:min(len(value), 4096)]
		text := faultexpr.Fault{Kind: "f"}.With("a", value).With("b", "1").String()
		if parsed, err := faultexpr.Parse(text); err != nil || parsed.Param("a") != value {
			t.Errorf("%s: parsed %#v, %v", text, parsed, err)
		}
		if read := faultexpr.Split(text + " and g").Faults(); len(read) != 2 || read[0].Param("a") != value || read[0].Param("b") != "1" {
			t.Errorf("%s: read %#v", text, read)
		}
	})
}
