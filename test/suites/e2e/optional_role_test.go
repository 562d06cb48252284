//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

const withOptionalRole = `name: shop
roles:
  api: {command: "python3 -S tips.py {{.Port}} {{.Roles.tips.Address}} HABIT", holds_data: false, ready_timeout: 60s}
  db: {command: "python3 -S tips.py {{.Port}}", serves: false, ready_timeout: 60s}
  tips: {command: "python3 -S tips.py {{.Port}}", serves: false, optional: true, ready_timeout: 60s}
guarantees: {durable: false}
operations: {order: "PUT /{{.Key}}"}
defaults: {writes: 30, concurrency: 2, parallel: 1}
`

func TestFaultAtOptionalRoleDoesNotExcuseItsCaller(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, test := range []struct {
		habit, fault string
		status       int
	}{
		{"spares", `http_error(node=tips,request="GET /tips",for=3s)`, 0},
		{"needs", `reset_connections(request="GET /tips",for=3s)`, 1},
		{"needs", `http_error(node=api,direction=out,peers=tips,for=3s)`, 1},
	} {
		o := ordinary{project{newWorkspace(t, currentUser()), t}}
		o.save("tips.py", string(fileContent(t, "testdata/tips.py")))
		o.save("service.yaml", strings.Replace(withOptionalRole, "HABIT", test.habit, 1))
		o.campaign(test.status, "--fault", test.fault, "--max-recovery", "1s")
		if f := finding(t, o.records(t)[0], "recovery_time"); test.status == 1 && !strings.Contains(f.Reason, "without the optional") {
			t.Errorf("%s: %+v", test.fault, f)
		}
	}
}
