package callers

import (
	"strings"
	"testing"

	"chaosctl/internal/sys/procs"
)

func child(parent []process, pid int, command string) []process {
	p := process{ID: procs.ID{PID: pid}, args: strings.Fields(command), isWorker: strings.HasPrefix(command, "node")}
	if len(parent) > 0 {
		p.parent = parent[0].PID
	}
	return append([]process{p}, parent...)
}

func TestOtherTest(t *testing.T) {
	script := child(nil, 1, "sh")
	runner := child(script, 2, "pytest -n 2")
	owner := child(runner, 3, "python -c worker")
	sibling := child(runner, 4, "python -c worker")
	client := child(script, 5, "python second.py")
	clients := map[procs.ID]bool{runner[0].ID: true, owner[0].ID: true, client[0].ID: true, {PID: 6}: true}
	for name, c := range map[string]struct {
		owner, caller []process
		want          string
	}{
		"the owner":                       {owner, owner, ""},
		"its child, which calls the API":  {owner, child(owner, 6, "python helper.py"), ""},
		"its parent, which calls the API": {owner, runner, ""},
		"an application beside the tests": {owner, child(script, 7, "python app.py"), ""},
		"an unknown caller":               {owner, nil, ""},
		"an unknown owner":                {nil, sibling, ""},
		"another worker":                  {owner, sibling, "process 4 (python)"},
		"the child of another worker":     {owner, child(sibling, 8, "psql"), "process 4 (python)"},
		"the owner is a worker's child":   {child(owner, 9, "curl"), sibling, "process 4 (python)"},
		"another client of the API":       {owner, client, "process 5 (python)"},
		"workers with their own files":    {child(script, 10, "node a.js"), child(script, 11, "node b.js"), "process 11 (node)"},
	} {
		if got := otherTest(c.owner, c.caller, clients); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
