//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// storeWithRole has a named port and a persistent client, and starts only with --set.
const storeWithRole = `vars: {store: missing}
roles:
  db:
    count: 2
    command: chaosctl {{.Vars.store}} {{.Address}} {{.Dir}} {{.Peers}}
    ports: {admin: 9000}
client: {command: python3 kv_client.py}
`

func TestPluginTestOnASystem(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u, w := currentUser(), exampleClient(t, "")
	w.putFile(t, "roles.yaml", strings.Replace(storeWithRole, "chaosctl", program("chaosctl"), 1))
	w.run(t, u, "init", "--plugin", "shell", "freeze").wantStatus(t, 0)
	w.writePlugin(t, "check-any", `check) echo '{"verdict":"pass"}' ;;`)
	w.writePlugin(t, "check-queue", `describe) echo '{"protocol":1,"summary":"A test.","family":"queue"}' ;; check) echo '{"verdict":"pass"}' ;;`)
	for args, want := range map[string]struct {
		status int
		text   string
	}{
		"--system roles.yaml --set store=example-store --fault freeze(node=db,for=1ms) chaosctl-fault-freeze": {0, "crash in heal"},
		"--system roles.yaml --fault freeze(node=web) chaosctl-fault-freeze":                                  {2, "node=web is not a node"},
		"--system roles.yaml chaosctl-fault-freeze":                                                           {3, "even without the plug-in"},
		"--fault kill chaosctl-fault-freeze":                                                                  {2, "is not the fault of"},
		"--set a=b chaosctl-fault-freeze":                                                                     {2, "--set needs --system"},
		"--system ai-memory plugins/chaosctl-check-any":                                                       {0, "judges a cycle of ai-memory"},
		"--system ai-memory --fault none plugins/chaosctl-check-queue":                                        {1, "only the family queue"},
	} {
		r := w.run(t, u, strings.Fields("plugin test "+args)...)
		if output := r.stdout + r.stderr; r.status != want.status || !strings.Contains(output, want.text) {
			t.Errorf("%s: status %d, want %d and %q:\n%s", args, r.status, want.status, want.text, output)
		}
	}
}

func TestPluginTestOnAnImage(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	w := imageWorkspace(t, 0)
	w.run(t, 0, "init", "--plugin", "shell", "halt").wantStatus(t, 0)
	w.run(t, 0, "plugin", "test", "--system", "root.yaml", "chaosctl-fault-halt").wantStatus(t, 0)
}
