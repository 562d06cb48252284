package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"

	"go.uber.org/goleak"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) {
	if s := Supervisor(); len(os.Args) > 1 && os.Args[1] == s.Name {
		status, _ := errors.AsType[exitStatus](s.Main(context.Background(), os.Args[2:], nil, nil))
		os.Exit(status.ChildStatus())
	}
	goleak.VerifyTestMain(m)
}

const describes = `describe) echo '{"protocol":1,"summary":"A test."}' ;;`

// write returns a shell plug-in with cases for its verbs. Tests that write programs are not parallel: a fork of another one
// would keep the file open for writing.
func write(t *testing.T, kind, cases string) Plugin {
	t.Helper()
	path := filepath.Join(t.TempDir(), "chaosctl-"+kind+"-x")
	if err := os.WriteFile(path, []byte("#!/bin/sh\ncase $1 in\n"+cases+"\nesac\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := At(path)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func described(t *testing.T, kind, cases string) Plugin {
	t.Helper()
	p, err := write(t, kind, cases+"\n"+describes).Describe(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func wantLine(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) || strings.ContainsFunc(err.Error(), unicode.IsControl) || len(err.Error()) > 2*maxLine {
		t.Errorf("got %q, want one short line with %q", err, words)
	}
}

func TestBrokenDescriptions(t *testing.T) {
	const head = `echo '{"protocol":1,"summary":"s",`
	for script, want := range map[string]string{
		`printf 'first\n\033[31mno\tlicense\n' >&2; exit 7`: "chaosctl-fault-x: describe failed (exit status 7): [31mno license",
		`kill -SEGV $$`:                                    "exit status 139",
		`echo '{"error":"own words"}'`:                     "describe failed: own words",
		`echo hello`:                                       "must print one JSON object, but printed: hello",
		`printf '{"summary":"caf\351"}'`:                   "the byte 0xE9 is not valid UTF-8",
		`printf '\357\273\277{"error":"after a BOM"}\r\n'`: "describe failed: after a BOM",
		`echo '{}{}'`:                                      "must print one JSON object",
		`:`:                                                `with "protocol": 1`,
		`yes`:                                              "more than 1 MiB on stdout",
		`yes >&2`:                                          "more than 1 MiB on stderr",
		`yes '{"a":' | head -n 9999`:                       "nested more than 16",
		`echo '{"protocol":2,"other":1}'`:                  "speaks protocol version 2",
		`echo '{"protocol":1}'`:                            `needs a "summary"`,
		head + `"parms":[]}'`:                              `unknown field "parms"`,
		head + `"params":3}'`:                              `"params" cannot hold this number`,
		head + `"name":"kill"}'`:                           `calls itself "kill"`,
		head + `"params":[{"name":"a b"}]}'`:               `invalid parameter "a b"`,
		head + `"needs":["\u001b"]}'`:                      "must be one line",
		head + `"params":[{"name":"for","default":"x"}]}'`:  "is not a duration",
		head + `"params":[{"name":"a-b"},{"name":"a_b"}]}'`: "CHAOSCTL_PARAM_A_B",
		head + `"params":[{"name":"a","type":"float"}]}'`:   "must be text, number or duration",
	} {
		_, err := write(t, Fault, "describe) "+script+" ;;").Describe(t.Context())
		if _, ok := errors.AsType[*Error](err); !ok {
			t.Errorf("%s: got %v, want an *Error", script, err)
		}
		wantLine(t, err, want)
	}
}

func TestScriptWithCRLF(t *testing.T) {
	p := write(t, Fault, describes)
	if err := os.WriteFile(p.Path, []byte("#!/bin/sh\r\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	_, err := p.Describe(t.Context())
	wantLine(t, err, "has CRLF line ends")
}

func isRunning(t *testing.T, pidFile string) bool {
	t.Helper()
	pid, err := os.ReadFile(pidFile)
	if err != nil {
		t.Fatal(err)
	}
	command, _ := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/cmdline")
	return len(command) > 0
}

func TestCallLeavesNothingRunning(t *testing.T) {
	for name, end := range map[string]string{"exit": `echo '{"protocol":1,"summary":"s"}'`, "hang": "sleep 600"} {
		p := write(t, Fault, "describe) (setsid env -i sleep 600 & echo $! >pid); "+end+" ;;")
		_, err := p.Describe(t.Context())
		if name == "hang" {
			wantLine(t, err, "describe did not end within 10s")
		} else if err != nil {
			t.Error(err)
		}
		if isRunning(t, filepath.Join(filepath.Dir(p.Path), "pid")) {
			t.Errorf("%s: the grandchild still runs", name)
		}
	}
}

func TestFind(t *testing.T) {
	first, second := write(t, Fault, ""), write(t, Fault, "")
	dir := filepath.Dir(second.Path)
	for _, name := range []string{"chaosctl-check-y.py", "chaosctl-fault-x~", "chaosctl-fault-x.go", "other"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	found, misnamed, err := Find([]string{filepath.Dir(first.Path), dir})
	if err != nil || len(found) != 2 || found[0].Path != first.Path || found[1].String() != "chaosctl-check-y" || len(misnamed) != 1 {
		t.Fatalf("got %v, %v, %v", found, misnamed, err)
	}
	_, err = found[1].Describe(t.Context())
	wantLine(t, err, "is not executable")
	t.Chdir(filepath.Dir(first.Path))
	t.Setenv("PATH", ".::/nonexistent:"+dir)
	if found := FindInPath(); len(found) != 1 || found[0].Path != second.Path {
		t.Errorf("in the PATH: got %v, want only %s", found, second.Path)
	}
}

func TestParametersAndHostCheck(t *testing.T) {
	p := described(t, Fault, `describe) echo '{"protocol":1,"summary":"s","params":[{"name":"for","default":"2s"},
		{"name":"size","type":"number","default":5,"max":9},{"name":"how","choices":["a","b"],"default":"a"}]}' ;;
		check) echo "{\"unsupported\":\"no room for $CHAOSCTL_PARAM_SIZE\"}" ;;`)
	kind, _ := p.Kind()
	f, err := fault.Parse([]fault.Kind{kind}, "x(size=7)")
	if err != nil || f.String() != "x(node=any,for=2s,size=7,how=a)" || f.Duration != 2*time.Second {
		t.Fatalf("got %v, %v", f, err)
	}
	wantLine(t, f.Preflight(t.Context(), nil), "cannot inject fault x: no room for 7")
	_, err = fault.Parse([]fault.Kind{kind}, "x(size=10)")
	wantLine(t, err, "a number from 0 to 9")
}

func TestCheckerVerdicts(t *testing.T) {
	for _, c := range []struct {
		script string
		want   metrics.Verdict
		gating bool
		reason string
	}{
		{`echo '{"verdict":"pass"}'`, metrics.Pass, true, ""},
		{`echo '{"verdict":"fail","reason":"gone","keys":["key-1"],"operations":[1]}'`, metrics.Fail, true, "gone"},
		{`echo '{"verdict":"inconclusive","reason":"unsure"}'`, metrics.Inconclusive, true, "unsure"},
		{`echo '{"verdict":"not_tested","reason":"no reads"}'`, metrics.Inconclusive, false, "no reads"},
		{`echo '{"verdict":"pass"}'; echo late >&2; exit 1`, metrics.Error, true, "late"},
		{`echo '{"verdict":"pass","protocol":2}'`, metrics.Error, true, "version 2"},
		{`:`, metrics.Error, true, "must be pass, fail"},
	} {
		checker, _ := described(t, Checker, "check) "+c.script+" ;;").Checker()
		f := checker.Evaluate(healthyHistory(2, "key-%d"))
		if f.Verdict != c.want || f.Gating != c.gating || !strings.Contains(f.Reason, c.reason) || c.want == metrics.Fail && len(f.Keys)+len(f.Operations) != 2 {
			t.Errorf("%s: got %+v", c.script, f)
		}
	}
}

func TestChangedProgramDoesNotRun(t *testing.T) {
	p := described(t, Checker, `check) echo '{"verdict":"fail"}' ;;`)
	if err := os.WriteFile(p.Path, []byte("#!/bin/sh\necho '{\"verdict\":\"pass\"}'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	_, err := p.judge(t.Context(), healthyHistory(1, "%d"))
	wantLine(t, err, "has changed")
}

func TestPlainHistory(t *testing.T) {
	h := healthyHistory(2, "k%d")
	h.Operations[0].Returned, h.Operations[0].Data, h.Operations[1].Invoked = history.Never, `[["r",1,null]]`, history.Never
	h.Operations[0].Routed = true
	text, err := json.Marshal(newPlainHistory(h))
	for _, want := range []string{
		`"kind":"write","namespace":"test","key":"k0"`, `"invoked_ms":1,"returned_ms":null`, `"data":[["r",1,null]],"routed":true}],"readings"`, `"exits":[]`, `"stopped":[]`,
	} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s, %v: lacks %s", text, err, want)
		}
	}
}

func TestCheckerSuiteFindsCrash(t *testing.T) {
	p := described(t, Checker, `check) grep -q '"operations":\[\]' && exit 1; echo '{"verdict":"pass"}' ;;`)
	for _, r := range p.TestChecker(t.Context()) {
		if (r.Err != nil) != (r.Name == "judges an empty history") {
			t.Errorf("%s: %v", r.Name, r.Err)
		}
	}
}
