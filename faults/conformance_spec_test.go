package faults_test

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
)

func (s suite) checkSpec(t *testing.T) {
	spec := s.fault.Spec
	if !regexp.MustCompile(`^[a-z][a-z0-9_]*$`).MatchString(spec.Name) {
		t.Errorf("name %q: want lower case with underscores", spec.Name)
	}
	if spec.Summary == "" || strings.Contains(spec.Summary, "\n") {
		t.Errorf("summary %q: want one line", spec.Summary)
	}
	if spec.ConflictKey == "" {
		t.Error("no conflict key")
	}
	if spec.Coverage == (fault.Coverage{}) {
		t.Error("no coverage: the fault would count as tested on an idle system")
	}
	for _, name := range append([]string{spec.Name}, spec.Aliases...) {
		switch f, err := fault.Parse(faults.Builtin(), name); {
		case err != nil:
			t.Errorf("parse %q: %v", name, err)
		case f.Name != name || f.Spec.Name != spec.Name:
			t.Errorf("%q is parsed as %q of kind %s", name, f.Name, f.Spec.Name)
		}
	}
	withDefaults, err := fault.Parse(faults.Builtin(), spec.Name)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range spec.Params {
		if p.Name == "" || p.Default == "" || p.Range == "" || p.Help == "" {
			t.Errorf("parameter with an empty field: %+v", p)
		}
		if f, err := fault.Parse(faults.Builtin(), spec.Name+"("+p.Name+"="+p.Default+")"); err != nil {
			t.Errorf("default of %s: %v", p.Name, err)
		} else if f.String() != withDefaults.String() {
			t.Errorf("%s=%s gives %v, but without it the fault is %v", p.Name, p.Default, f, withDefaults)
		}
	}
	if s.fault.Duration < 0 {
		t.Errorf("duration %v is negative", s.fault.Duration)
	}
}

func (s suite) checkString(t *testing.T) {
	text := s.fault.String()
	parsed, err := fault.Parse(faults.Builtin(), text)
	if err != nil {
		t.Fatalf("parse the printed fault %q: %v", text, err)
	}
	if parsed.String() != text {
		t.Errorf("printed as %q, parsed as %q", text, parsed)
	}
	rest, ok := strings.CutPrefix(text, s.fault.Spec.Name)
	if !ok {
		t.Errorf("%q does not start with the name in the spec", text)
	}
	for _, p := range s.fault.Spec.Params {
		// Stored campaigns and their seeds have the text without these.
		hasLatePeers := s.fault.Spec.Name == "partition" || s.fault.Spec.ConflictKey == "messages"
		late := []string{"port", "until", "torn", "down", "silent"}
		if slices.Contains([]string{"disk_error", "disk_full", "slow_disk"}, s.fault.Spec.Name) {
			late = append(late, "call", "file", "wildcard", "during", "away", "short")
		}
		if slices.Contains([]string{"kill", "stop", "pause"}, s.fault.Spec.Name) || s.fault.Spec.ConflictKey == "messages" {
			late = append(late, "request", "nth", "wait", "peers", "count", "each", "reconnect", "response", "end", "when")
		}
		if hasLatePeers && p.Name == "peers" || slices.Contains(late, p.Name) {
			if strings.Contains(text, p.Name+"="+p.Default) {
				t.Errorf("%q has the default of %s", text, p.Name)
			}
			continue
		}
		_, after, ok := strings.Cut(rest, p.Name+"=")
		if !ok {
			t.Errorf("%q lacks %s, or its order differs from the spec", text, p.Name)
		}
		rest = after
	}
}

// host implements lab.Host.
type host struct {
	program      func(name string) (string, error)
	architecture string
}

func (h host) Program(name string) (string, error) { return h.program(name) }
func (h host) Architecture() string                { return h.architecture }

func (h host) OpenDevice(path string) error {
	_, err := h.program(path)
	return err
}

func (s suite) checkPreflight(t *testing.T) {
	complete := host{func(program string) (string, error) { return "/usr/sbin/" + program, nil }, "amd64"}
	if err := s.fault.Preflight(t.Context(), complete); err != nil {
		t.Errorf("host with every program: %v", err)
	}
	empty := host{func(string) (string, error) { return "", exec.ErrNotFound }, "unknown"}
	err := s.fault.Preflight(t.Context(), empty)
	if len(s.fault.Spec.Requirements) == 0 {
		if err != nil {
			t.Errorf("the fault has no requirements, but on an unknown host without programs: %v", err)
		}
		return
	}
	var unsupported *fault.UnsupportedError
	if !errors.As(err, &unsupported) {
		t.Fatalf("host without programs: got %v, want an *UnsupportedError", err)
	}
	if unsupported.Fault != s.fault.Spec.Name || unsupported.Reason == "" || unsupported.Remedy == "" {
		t.Errorf("error without the fault, the reason or the remedy: %+v", unsupported)
	}
}
