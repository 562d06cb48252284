package callers

import (
	"strings"
	"testing"

	"chaosctl/internal/linux/procs"
)

// child inherits the variables of its parent. A command that begins with @ gets its own.
func child(parent []process, pid int, command string) []process {
	p := process{ID: procs.ID{PID: pid}, args: strings.Fields(strings.TrimPrefix(command, "@"))}
	if strings.HasPrefix(command, "@") {
		p.worker = "child"
	} else if len(parent) > 0 {
		p.worker = parent[0].worker
	}
	return append([]process{p}, parent...)
}

func TestOtherTest(t *testing.T) {
	script := child(nil, 1, "sh")
	runner := child(script, 2, "python manage.py test")
	owner := child(runner, 3, "python manage.py test")
	sibling := child(runner, 4, "python manage.py test")
	client := child(script, 5, "python second.py")
	jest := child(script, 6, "node jest")
	worker := child(jest, 7, "@node a.js")
	clients := map[procs.ID]bool{owner[0].ID: true, client[0].ID: true, jest[0].ID: true, {PID: 20}: true}
	for name, c := range map[string]struct {
		owner, caller []process
		want          string
	}{
		"the owner":                            {owner, owner, ""},
		"its child, which calls the API":       {owner, child(owner, 20, "python helper.py"), ""},
		"its parent":                           {owner, runner, ""},
		"an application beside the tests":      {owner, child(script, 21, "python app.py"), ""},
		"two forks of one test":                {child(client, 21, "python second.py"), child(client, 20, "python second.py"), ""},
		"two subshells":                        {child(child(script, 21, "sh"), 22, "curl"), child(child(script, 23, "sh"), 24, "psql"), ""},
		"two children of one worker":           {child(worker, 21, "curl"), child(worker, 22, "psql"), ""},
		"an unknown caller":                    {owner, nil, ""},
		"an unknown owner":                     {nil, sibling, ""},
		"another worker":                       {owner, sibling, "process 4 (python)"},
		"the child of another worker":          {owner, child(sibling, 21, "psql"), "process 4 (python)"},
		"the owner is a worker's child":        {child(owner, 21, "curl"), sibling, "process 4 (python)"},
		"another client of the API":            {owner, client, "process 5 (python)"},
		"workers with numbers in their titles": {child(runner, 21, "vitest 1"), child(runner, 22, "vitest 2"), "process 22 (vitest)"},
		"workers with their own files":         {worker, child(jest, 21, "@node b.js"), "process 21 (node)"},
	} {
		if got := otherTest(c.owner, c.caller, clients); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
