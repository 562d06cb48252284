package describe_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/describe"
)

func TestFileLimits(t *testing.T) {
	t.Parallel()
	var indented, aliases strings.Builder
	aliases.WriteString("name: &a " + strings.Repeat("x", 100_000) + "\nvars:\n")
	for i := range 100 {
		fmt.Fprintf(&indented, "%sa:\n", strings.Repeat(" ", i))
		fmt.Fprintf(&aliases, "  v%d: *a\n", i)
	}
	for name, test := range map[string]struct{ text, want string }{
		"size":        {"#" + strings.Repeat("x", describe.MaxFileSize), "limit of 1048576 bytes"},
		"brackets":    {"name: " + strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000), "limit of 32 levels"},
		"dashes":      {strings.Repeat("- ", 1000) + "x", "limit of 32 levels"},
		"indentation": {indented.String(), "limit of 32 levels"},
		"values":      {"name: [" + strings.Repeat("1,", 20_000) + "]", "limit of 20000 keys"},
		"key":         {strings.Repeat("k", 1000) + ": 1", "limit of 512 bytes"},
		"aliases":     {aliases.String(), "aliases expand the file beyond the limit of 4 MiB"},
		"template":    {operations + "node: {command: 'x {{range 1000000}}0123456789{{end}}'}", "limit of 4 MiB"},
		"loop":        {operations + "node: {command: 'x {{range 100000000000}}{{end}}'}", "limit of 1048576 steps"},
		"variable":    {operations + "node: {command: 'x {{$a := .Dir}}{{range 40}}{{$a = print $a $a}}{{end}}'}", "limit of 4 MiB"},
		"cycle":       {"node: &a {env: {}}\nwrite: &a {<<: *a}", `unknown key "env"`},
	} {
		if _, err := describe.Parse(test.text, "."); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: error %.300v, want %q", name, err, test.want)
		}
	}
}

func TestAnswerLimits(t *testing.T) {
	t.Parallel()
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/header" {
			w.Header().Set("Long", strings.Repeat("x", 2<<20))
		}
		for piece := strings.Repeat("x", 1<<16); ; {
			if _, err := io.WriteString(w, piece); err != nil {
				return
			}
		}
	})
	for write, want := range map[string]string{
		"request: PUT /":           "the response is longer than the limit of 4 MiB",
		"request: PUT /header":     "the header of the response is longer than the limit of 1 MiB",
		"command: 'yes'":           "the output of the command is longer than the limit of 4 MiB",
		"command: sh -c 'yes >&2'": "the output of the command is longer than the limit of 4 MiB",
	} {
		service, node := open(t, "node: {command: x}\nread_all: {request: GET /}\nwrite:\n  "+write, address)
		if r := service.Write(t.Context(), node, cluster.Write{}); r.Outcome != cluster.Unknown || !strings.Contains(fmt.Sprint(r.Err), want) {
			t.Errorf("%s: outcome %v, error %v; want an unknown one and %q", write, r.Outcome, r.Err, want)
		}
	}
}

func TestListLimits(t *testing.T) {
	t.Parallel()
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/pages" {
			fmt.Fprintf(w, `{%q: "v"}`, r.URL.RawQuery)
			return
		}
		io.WriteString(w, map[string]string{
			"/values":  "[" + strings.Repeat("1,", 1<<22) + "1]",
			"/levels":  strings.Repeat("[", 10_001),
			"/in-text": `{"k": "\"` + strings.Repeat("[", 10_001) + `"}`,
			"/empty":   "{}",
			"/objects": strings.Repeat("{}", 1<<20+1),
		}[r.URL.Path])
	})
	for list, want := range map[string]string{
		"request: GET /values":                           "the response has more than the limit of 4194304 keys and values",
		"request: GET /levels":                           "the response has more than the limit of 10000 levels",
		"request: GET /objects":                          "the response has more than the limit of 1048576 objects and lists",
		"{request: 'GET /pages?{{.Page}}', timeout: 1m}": "the list has more than the limit of 10000 pages",
		"request: GET /in-text":                          "<nil>",
		"{request: GET /empty, result: '\"x\" * 100000 | until(false; ascii_downcase)'}": "limit of 3 seconds",
	} {
		service, node := open(t, "node: {command: x}\nwrite: {request: PUT /}\nread_all:\n  "+list, address)
		if _, err := service.ReadAll(t.Context(), node, "chaos"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: error %.300v, want %q", list, err, want)
		}
	}
}

func TestNoBreakSpace(t *testing.T) {
	t.Parallel()
	if _, err := describe.Parse("name:\u00a0kv\nnode: {command: x}\n", "."); !strings.Contains(fmt.Sprint(err), "line 1 has a no-break space") {
		t.Errorf("error %v", err)
	}
}

func TestScriptThatCannotStart(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"#!/no/such/runtime\n":    `the interpreter "/no/such/runtime"`,
		"#!/bin/sh\r\n":           "CRLF",
		"#!/usr/bin/env sh\r\n":   "CRLF",
		"\ufeff#!/bin/sh\n":       "byte-order mark",
		"#! /bin/sh -e\nexit 0\n": "<nil>",
	} {
		folder := t.TempDir()
		if err := os.WriteFile(filepath.Join(folder, "node.sh"), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		d, err := describe.Parse(operations+"node: {command: ./node.sh}", folder)
		if err != nil {
			t.Fatal(err)
		}
		if cmd := adapterOf(d, 0).Command(cluster.NodeConfig{Addresses: []string{"127.0.0.1"}, Dir: t.TempDir()}); !strings.Contains(fmt.Sprint(cmd.Err), want) {
			t.Errorf("%q: error %v, want %q", script, cmd.Err, want)
		}
	}
}
