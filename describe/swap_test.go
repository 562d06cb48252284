package describe_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
)

func TestSwapByCommand(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(valid+`swap:
  command: sh -c 'case $0 in "a b") exit 0;; gone) exit 4;; busy) exit 5;; lost) exit 6;; esac; exit 3' {{.Expected}}
  mismatch: [3]
  not_found: [4]
  refused: [5]
`, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for expected, want := range map[string]cluster.WriteResult{
		"a b":   {Outcome: cluster.Acknowledged},
		"other": {Outcome: cluster.Refused, Code: 3, Mismatch: true},
		"gone":  {Outcome: cluster.Refused, Code: 4, Mismatch: true},
		"busy":  {Outcome: cluster.Refused, Code: 5},
		"lost":  {Outcome: cluster.Unknown, Code: 6},
	} {
		node := cluster.NodeConfig{Addresses: []string{"127.0.0.1"}}
		if got := adapterOf(d, time.Minute).(cluster.Swapper).Swap(t.Context(), node, cluster.Swap{ID: "k", Expected: expected}); got != want {
			t.Errorf("%s: got %+v, want %+v", expected, got, want)
		}
	}
}

func TestMistakesInSwapAndClient(t *testing.T) {
	t.Parallel()
	const node = "node: {command: ./server}\n"
	for text, want := range map[string]string{
		valid + "swap: {request: PUT /x}":                                      "line 4, column 1: swap: it must send {{.Expected}}",
		valid + "swap: {command: 'x {{.Expected}}'}":                           "swap.mismatch: it is missing",
		valid + "delete: {request: DELETE /x, mismatch: [412]}":                "only swap compares values",
		strings.Replace(valid, "read:", "read_all:", 1) + "swap: {command: x}": "swap: it needs read",
		valid + "client: {command: x}":                                         "line 2, column 1: write: the client sends all requests for keys",
		node + "client: {comand: x}":                                           `line 2, column 10: unknown key "comand": did you mean command?`,
		node + "client: {timeout: 1s}":                                         "client.command: it is missing",
		node + "client: {command: x, timeout: 0s}":                             "client.timeout: 0s must be above 0",
		node + "client: {command: 'x {{.Nodess}}'}":                            "did you mean .Nodes?",
	} {
		if _, err := describe.Parse(text, "."); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	}
}
