//go:build integration

package contract

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// diffCommand returns the differences between a command's result and the recorded one.
func (r *cliReplay) diffCommand(s cliStep, exitCode int, stdout, stderr string) []string {
	var differences []string
	if exitCode != *s.Exit {
		differences = append(differences, fmt.Sprintf("exit code %d, want %d", exitCode, *s.Exit))
	}
	for _, word := range s.Match {
		if !strings.Contains(strings.ToLower(stdout+stderr), strings.ToLower(r.substituteIDs(word))) {
			differences = append(differences, fmt.Sprintf("the output lacks %q", word))
		}
	}
	lines, _ := s.Stdout.([]any)
	if len(lines) != 1 || lines[0] != "(prose, only the key words count)" {
		differences = append(differences, r.diffStdout(s, stdout)...)
	}
	stderrLines := nonBlankLines(stderr)
	if s.Stderr != "" && len(s.Match) == 0 {
		firstLine := ""
		if len(stderrLines) > 0 {
			firstLine = stderrLines[0]
		}
		if difference := diffText(r.substituteDir(s.Stderr), firstLine, r.ids); difference != "" {
			differences = append(differences, "stderr: "+difference)
		}
	}
	if s.StderrAll != nil {
		differences = append(differences, r.diffLines("stderr", s.StderrAll, stderrLines)...)
	}
	return differences
}

func (r *cliReplay) diffStdout(s cliStep, stdout string) []string {
	switch want := s.Stdout.(type) {
	case map[string]any:
		var got any
		if err := json.Unmarshal([]byte(stdout), &got); err != nil {
			return []string{fmt.Sprintf("stdout %q is not JSON: %v", stdout, err)}
		}
		var differences []string
		switch {
		case s.OneLine && compactJSON(stdout)+"\n" != stdout:
			differences = append(differences, fmt.Sprintf("stdout %q, want one compact line", stdout))
		case !s.OneLine && strings.Count(stdout, "\n") < 2:
			differences = append(differences, fmt.Sprintf("stdout %q, want an indented object", stdout))
		}
		return append(differences, diffValue("stdout", r.substituteDirs(s.withIgnored(want, got)), got, r.ids)...)
	case []any:
		var lines []string
		for _, line := range want {
			lines = append(lines, line.(string))
		}
		return r.diffLines("stdout", lines, nonBlankLines(stdout))
	}
	return nil
}

// withIgnored copies the keys that are not compared from the actual to the wanted object.
func (s cliStep) withIgnored(want map[string]any, got any) map[string]any {
	object, _ := got.(map[string]any)
	for key, value := range object {
		_, recorded := want[key]
		if slices.Contains(s.Ignore, key) || s.ExtraOK && !recorded {
			want[key] = value
		}
	}
	return want
}

func compactJSON(text string) string {
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(text)); err != nil {
		return ""
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func (r *cliReplay) diffLines(name string, want, got []string) []string {
	if len(want) != len(got) {
		return []string{fmt.Sprintf("%s: %d lines %q, want %d: %q", name, len(got), got, len(want), want)}
	}
	var differences []string
	for i := range want {
		if difference := diffText(r.substituteDir(want[i]), got[i], r.ids); difference != "" {
			differences = append(differences, name+": "+difference)
		}
	}
	return differences
}

func nonBlankLines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, " \r\n"); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// substituteIDs replaces the placeholders of known ids, and {DIR}.
func (r *cliReplay) substituteIDs(text string) string {
	for name, id := range r.ids {
		if len(id) >= 8 {
			text = strings.NewReplacer("<"+name+">", id, "<"+name+":8>", id[:8]).Replace(text)
		}
	}
	return r.substituteDir(text)
}

// substituteDir replaces {DIR} with the folder of the scenario.
func (r *cliReplay) substituteDir(text string) string {
	return strings.ReplaceAll(text, "{DIR}", r.dir)
}

// substituteDirs replaces {DIR} in all strings of a JSON value.
func (r *cliReplay) substituteDirs(v any) any {
	switch v := v.(type) {
	case string:
		return r.substituteDir(v)
	case map[string]any:
		for key, value := range v {
			v[key] = r.substituteDirs(value)
		}
	case []any:
		for i, value := range v {
			v[i] = r.substituteDirs(value)
		}
	}
	return v
}

func TestDiffCommand(t *testing.T) {
	t.Parallel()
	const (
		object  = `{"kind":"cli","exit":0,"one_line":true,"stdout":{"count":1,"id":"<id1>","links":["a","b"],"ok":true}}`
		pretty  = `{"kind":"cli","exit":0,"one_line":false,"stdout":{"count":1,"name":"n"}}`
		text    = `{"kind":"cli","exit":0,"stdout":["stored: <id1> [mid]","1 memory(ies)"]}`
		failure = `{"kind":"cli","exit":1,"stdout":[],"stderr":"Error: invalid tier: x"}`
		warning = `{"kind":"cli","exit":0,"stdout":["done"],"stderr_all":["warning: one"]}`
		matched = `{"kind":"cli","exit":2,"match":["error:","--tier"],"stdout":[],"stderr":"error: whatever"}`
		ignored = `{"kind":"cli","exit":0,"one_line":true,"stdout":{"count":1,"free":0},"ignore":["free"],"extra_ok":true}`
		id      = "01a211e5-b033-7dad-bd5f-db2e60a6f826"
		good    = `{"count":1,"id":"` + id + `","links":["b","a"],"ok":true}` + "\n"
	)
	for name, test := range map[string]struct {
		step, stdout, stderr string
		exitCode             int
		equal                bool
	}{
		"as recorded":                  {object, good, "", 0, true},
		"another exit code":            {object, good, "", 1, false},
		"a wrong value":                {object, strings.Replace(good, "1", "2", 1), "", 0, false},
		"another type":                 {object, strings.Replace(good, "true", `"true"`, 1), "", 0, false},
		"a missing key":                {object, strings.Replace(good, `,"ok":true`, "", 1), "", 0, false},
		"an additional key":            {object, strings.Replace(good, `"ok"`, `"more":1,"ok"`, 1), "", 0, false},
		"a missing element":            {object, strings.Replace(good, `"b",`, "", 1), "", 0, false},
		"an invalid id":                {object, strings.Replace(good, id, "x", 1), "", 0, false},
		"a line before":                {object, "here it is\n" + good, "", 0, false},
		"a line after":                 {object, good + "done\n", "", 0, false},
		"an object after":              {object, good + "{}\n", "", 0, false},
		"an empty line after":          {object, good + "\n", "", 0, false},
		"no newline at the end":        {object, strings.TrimSuffix(good, "\n"), "", 0, false},
		"indented":                     {object, strings.ReplaceAll(good, ",", ",\n  "), "", 0, false},
		"spaces in the line":           {object, strings.ReplaceAll(good, ",", ", "), "", 0, false},
		"no output":                    {object, "", "", 0, false},
		"an indented object":           {pretty, "{\n  \"count\": 1,\n  \"name\": \"n\"\n}\n", "", 0, true},
		"one line for an indented":     {pretty, `{"count":1,"name":"n"}` + "\n", "", 0, false},
		"text as recorded":             {text, "stored: " + id + " [mid]\n\n1 memory(ies)\n", "", 0, true},
		"lines in another order":       {text, "1 memory(ies)\nstored: " + id + " [mid]\n", "", 0, false},
		"a missing line":               {text, "stored: " + id + " [mid]\n", "", 0, false},
		"an additional line":           {text, "stored: " + id + " [mid]\n1 memory(ies)\nbye\n", "", 0, false},
		"a longer line":                {text, "stored: " + id + " [mid]!\n1 memory(ies)\n", "", 0, false},
		"error as recorded":            {failure, "", "Error: invalid tier: x\n", 1, true},
		"an error with its causes":     {failure, "", "Error: invalid tier: x\n\nCaused by:\n    y\n", 1, true},
		"another error":                {failure, "", "Error: invalid tier: y\n", 1, false},
		"no error":                     {failure, "", "", 1, false},
		"a line before the error":      {failure, "", "note\nError: invalid tier: x\n", 1, false},
		"stdout besides the error":     {failure, "{}\n", "Error: invalid tier: x\n", 1, false},
		"the error on stdout":          {failure, "Error: invalid tier: x\n", "", 1, false},
		"an error with exit code 0":    {failure, "", "Error: invalid tier: x\n", 0, false},
		"warning as recorded":          {warning, "done\n", "warning: one\n", 0, true},
		"an additional warning":        {warning, "done\n", "warning: one\nwarning: two\n", 0, false},
		"no warning":                   {warning, "done\n", "", 0, false},
		"words as recorded":            {matched, "", "error: no such --tier\n", 2, true},
		"a missing word":               {matched, "", "error: no such\n", 2, false},
		"words with another exit code": {matched, "", "error: no such --tier\n", 1, false},
		"ignored and additional keys":  {ignored, `{"count":1,"free":7,"more":[]}` + "\n", "", 0, true},
		"a wrong value beside those":   {ignored, `{"count":2,"free":7,"more":[]}` + "\n", "", 0, false},
		"a list instead of an object":  {ignored, "[]\n", "", 0, false},
	} {
		var s cliStep
		if err := json.Unmarshal([]byte(test.step), &s); err != nil {
			t.Fatal(err)
		}
		r := &cliReplay{t: t, ids: placeholderValues{}}
		differences := r.diffCommand(s, test.exitCode, test.stdout, test.stderr)
		if (len(differences) == 0) != test.equal {
			t.Errorf("%s: differences %q, want none = %v", name, differences, test.equal)
		}
	}
}

func TestDiffMCPResponse(t *testing.T) {
	t.Parallel()
	const (
		listed  = `{"kind":"mcp","response":{"jsonrpc":"2.0","id":1,"result":{"content":[{"type":"text","text":{"json":{"count":0,"memories":[]}}}]}}}`
		failure = `{"kind":"mcp","response":{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"parse error: <free>"}}}`
		good    = `{"jsonrpc":"2.0","id":1,"result":{"content":[{"type":"text","text":"{\"count\":0,\"memories\":[]}"}]}}`
		bad     = `{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"parse error: x"}}`
	)
	for name, test := range map[string]struct {
		step, response string
		equal          bool
	}{
		"as recorded":          {listed, good, true},
		"another id":           {listed, strings.Replace(good, `"id":1`, `"id":"1"`, 1), false},
		"another value":        {listed, strings.Replace(good, `count\":0`, `count\":1`, 1), false},
		"a missing key":        {listed, strings.Replace(good, `\"count\":0,`, "", 1), false},
		"an additional key":    {listed, strings.Replace(good, `{\"count`, `{\"more\":1,\"count`, 1), false},
		"marked as an error":   {listed, strings.Replace(good, `"content"`, `"isError":true,"content"`, 1), false},
		"two contents":         {listed, strings.Replace(good, "]}}", `,{"type":"text","text":"more"}]}}`, 1), false},
		"text that is no JSON": {listed, strings.Replace(good, `{\"count`, `memories: {\"count`, 1), false},
		"error as recorded":    {failure, bad, true},
		"another code":         {failure, strings.Replace(bad, "00", "03", 1), false},
		"no error":             {failure, good, false},
		"no JSON":              {failure, "parse error: x", false},
	} {
		var s cliStep
		if err := json.Unmarshal([]byte(test.step), &s); err != nil {
			t.Fatal(err)
		}
		r := &cliReplay{t: t, ids: placeholderValues{}}
		if differences := r.diffMCPResponse(t, s, test.response); (len(differences) == 0) != test.equal {
			t.Errorf("%s: differences %q, want none = %v", name, differences, test.equal)
		}
	}
}
