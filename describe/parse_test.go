package describe_test

import (
	"strings"
	"testing"

	"chaosctl/describe"
)

const valid = `node: {command: ./server}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read: {request: "GET /{{.Key}}"}
`

func TestParseNamesTheMistake(t *testing.T) {
	t.Parallel()
	if _, err := describe.Parse(valid, "."); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct{ text, want string }{
		"an unknown key":             {valid + "guarantee: {}\n", `line 4, column 1: unknown key "guarantee": did you mean guarantees?`},
		"a key of a node at the top": {valid + "setup: x\n", `line 4, column 1: unknown key "setup": indent it under node`},
		"an unknown key in a node":   {"node:\n  comand: x\n", `line 2, column 3: unknown key "comand": did you mean command?`},
		"a wrong type":               {strings.Replace(valid, "./server", "./server, port: many", 1), "line 1, column"},
		"no YAML":                    {"node: [", "line 1"},
		"no command":                 {"write: {request: PUT /x}\nread: {request: GET /x}\n", "node.command"},
		"no write":                   {"node: {command: x}\nread: {request: GET /x}\n", "write"},
		"a path without a method":    {strings.Replace(valid, "GET /", "/", 1), "a method and a path"},
		"an unknown variable":        {strings.Replace(valid, "GET /{{.Key}}", "GET /{{.Keys}}", 1), "the variables are"},
		"an unknown consistency":     {valid + "guarantees: {consistency: strong}\n", "linearizable or eventual"},
		"a request and a command":    {strings.Replace(valid, `read: {`, `read: {command: x, `, 1), "either a request or a command"},
		"a result that is not jq":    {strings.Replace(valid, `read: {`, `read: {result: "..[", `, 1), "no jq program"},
		"a header with a mistake":    {strings.Replace(valid, `read: {`, `read: {headers: {X-Key: "{{.Keys}}"}, `, 1), "read.headers.X-Key"},
		"a negative timeout":         {strings.Replace(valid, "./server", "./server, ready_timeout: -5s", 1), "node.ready_timeout: -5s must not be negative"},
		"a blank command":            {strings.Replace(valid, "./server", `"  "`, 1), "node.command: the command is blank"},
		"a blank client command":     {strings.Replace(valid, `request: "GET /{{.Key}}"`, `command: " "`, 1), "read.command: the command is blank"},
		"an operator of the shell":   {strings.Replace(valid, "./server", `"./server {{.Port}} 2>&1 | cat"`, 1), `quote "2>&1 | cat", or use sh -c`},
		"an open quote":              {strings.Replace(valid, "./server", `"./server 'a"`, 1), "node.command: a quote is not closed"},
		"a template without an end":  {strings.Replace(valid, "./server", `"./server {{.Port"`, 1), "node.command"},
	} {
		_, err := describe.Parse(test.text, ".")
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: error %v, want one with %q", name, err, test.want)
		}
	}
}

// TestMistakesInPlainWords makes each mistake in a file of its own. Every error is one line with the position, the key and what to write.
func TestMistakesInPlainWords(t *testing.T) {
	t.Parallel()
	const file = `node:
  command: ./server
  %s
write:
  request: PUT /{{.Key}}
  %s
read_all: {request: GET /}
`
	for _, test := range []struct{ inNode, inWrite, want string }{
		{"ready_timeout: 30", "", "line 3, column 3: node.ready_timeout: 30 must be a duration, such as 30s"},
		{"ready_timeout: 30 seconds", "", `line 3, column 3: node.ready_timeout: "30 seconds" must be a duration, such as 30s`},
		{`port: "http"`, "", `line 3, column 3: node.port: "http" must be a whole number`},
		{"port: 70000", "", "line 3, column 3: node.port: 70000 must be from 1 to 65535"},
		{"needs_peers: 1", "", "line 3, column 3: node.needs_peers: 1 must be true or false"},
		{"env: [A=b]", "", "line 3, column 3: node.env: it must have names with strings, such as {NAME: value}, not be a list"},
		{"env: {A: {b: c}}", "", "line 3, column 9: node.env.A: it must be one string, not a mapping with keys: put it in quotes"},
		{"ready: [GET /]", "", "line 3, column 3: node.ready: it must have keys such as request and headers"},
		{"ready:", "", "line 3, column 3: node.ready: it has no value"},
		{"files: {../evil: x}", "", "line 3, column 11: node.files.../evil: it must be a path in the data folder"},
		{"files: {/tmp/evil: x}", "", "line 3, column 11: node.files./tmp/evil: it must be a path in the data folder"},
		{"files: {a/../../evil: x}", "", "line 3, column 11: node.files.a/../../evil: it must be a path in the data folder"},
		{"env: {A: '{{.Port}'}", "", "line 3, column 9: node.env.A: bad character U+007D '}': write variables as {{.Port}}"},
		{"files:\n    a: |\n      one\n      {{.Prot}}", "", "line 6, column 1: node.files.a: unknown variable .Prot: the variables are .Node"},
		{"env: {A: {{.Port}}}", "", "line 3, column 13: put a string that begins with { in quotes"},
		{"env: {A: *.txt}", "", "line 3, column 12: unknown alias *.txt: put a string that begins with * in quotes"},
		{"env: &env {<<: *env}", "", "line 3, column 18: unknown alias *env"},
		{"command: x", "", `line 3, column 3: the key "command" is already in line 2`},
		{"\tport: 80", "", "indent with spaces, not with tabs"},
		{"prot: 80", "", `line 3, column 3: unknown key "prot": did you mean port?`},
		{"headers: {}", "", `line 3, column 3: unknown key "headers": use command, port, env,`},
		{"", "okay: [200]", `line 6, column 3: unknown key "okay": did you mean ok?`},
		{"", "ok: 200", "line 6, column 3: write.ok: it must be a list, such as [200, some words], not 200"},
		{"", "ok: [2000]", "line 6, column 3: write.ok: 2000 must be a status code from 100 to 599"},
		{"", "ok: [{a: b}]", "line 6, column 3: write.ok: a mapping with keys in the list must be a code"},
		{"", "body: {value: x}", "line 6, column 3: write.body: it must be one string, not a mapping with keys: put it in quotes"},
		{"", "body: x\n---\nfoo: bar", "line 8, column 1: a file describes one service"},
		{"", "body: x\n...\nfoo: bar", "line 8, column 1: a file describes one service"},
	} {
		_, err := describe.Parse(strings.Replace(strings.Replace(file, "%s", test.inNode, 1), "%s", test.inWrite, 1), ".")
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s%s: error %v, want one line with %q", test.inNode, test.inWrite, err, test.want)
		}
	}
	for _, text := range []string{"", "# a comment\n", "hello", "[a]", "node: {comand: x}\nwirte: {}\n"} {
		if _, err := describe.Parse(text, "."); err == nil || !strings.HasPrefix(err.Error(), "line 1, column 1: ") && !strings.HasPrefix(err.Error(), "line 1, column 8: ") {
			t.Errorf("%q: error %v, want one with its position", text, err)
		}
	}
}
