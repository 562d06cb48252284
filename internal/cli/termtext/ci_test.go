package termtext_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"chaosctl/internal/cli/termtext"
)

func TestCommandsOfCIRunnersStayText(t *testing.T) {
	const harmless = "## Title [x] std::vector [::1]:80\n: : \xff"
	for text, want := range map[string]string{
		"::error::x":                  `:\u003aerror::x`,
		"a\n \t\u00a0::add-mask::x":   "a\n \t\u00a0:\\u003aadd-mask::x",
		"a\r::error::x":               "a\r:\\u003aerror::x",
		"panic: ###[warning]x":        `panic: ###\u005bwarning]x`,
		"##vso[task.complete]":        `##vso\u005btask.complete]`,
		"a ##teamcity[buildStatus x]": `a ##teamcity\u005bbuildStatus x]`,
		harmless:                      harmless,
	} {
		var split strings.Builder
		w := &termtext.CIWriter{To: &split}
		for character := range strings.SplitSeq(text, "") {
			fmt.Fprint(w, character)
		}
		if whole := termtext.EscapeCI(text); whole != want || split.String() != want {
			t.Errorf("got %q at once and %q in pieces, want %q", whole, &split, want)
		}
	}
}

func TestEscapedJSONKeepsItsMeaning(t *testing.T) {
	var got string
	if err := json.Unmarshal([]byte(termtext.EscapeCI(`"##[error]"`)), &got); err != nil || got != "##[error]" {
		t.Errorf("got %q, %v", got, err)
	}
}
