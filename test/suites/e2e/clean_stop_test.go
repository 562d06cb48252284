//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

func TestLossAtACleanStop(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const put = `{request: "PUT /{{.Key}}", body: "{{.Value}}"}`
	for name, workload := range map[string]string{
		"rows": "write: " + put + "\nread_all: {request: GET /}",
		"each": "operations: {put: " + put + "}\ninvariants: {kept: {each: put, request: 'GET /{{.Key}}'}}",
		"list": "operations: {put: " + put + "}\ninvariants: {kept: {request: GET /, result: '[$acked[].key] - keys == []', when: eventually}}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.writeText(t, "store.py", string(fileContent(t, "testdata/saves_at_stop.py")))
			w.writeText(t, "store.yaml", `vars: {habit: saves}
node: {command: "python3 store.py {{.Port}} {{.Dir}} {{.Vars.habit}}"}
guarantees: {durable: false}
defaults: {nodes: 1, writes: 30, cycles: 1}
`+workload)
			run := func(args string) result {
				return w.run(t, currentUser(), strings.Fields("run --system store.yaml --max-recovery 2s --settle-timeout 1s "+args)...)
			}
			const strictly = " --guarantees survives-stop=true"
			run("--fault stop --set habit=forgets").wantOutput(t, "PASS", "durable: false has excused lost changes", "after a clean stop")
			run("--fault kill"+strictly).wantOutput(t, "PASS", "after a crash")
			run("--fault stop --set habit=forgets"+strictly).wantStatus(t, 1)
			correct := run("--fault stop --verbose" + strictly)
			correct.wantOutput(t, "PASS", "survives-stop 1")
			if says(correct.stdout, "has excused") {
				t.Errorf("nothing was lost:\n%s", correct.stdout)
			}
		})
	}
}
