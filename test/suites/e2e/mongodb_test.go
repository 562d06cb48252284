//go:build e2e

package e2e_test

import (
	"testing"

	"chaosctl/test/support/gobuild"
)

const mongoShop = `roles:
  app:
    holds_data: false
    depends_on: [db]
    command: ./mongoshop {{.Address}} mongodb://{{.Roles.db.Address}}/app?replicaSet=rs0
  db: {system: mongodb, ready_timeout: 2m}
operations: {order: "POST /orders/{{.Key}}"}
`

// The driver leaves its first address for the one that the replica set advertises. The faults prove that it still passes the proxy. An
// order succeeds only if its transaction gets over each conflict, and if the server is a primary again after its kill.
func TestMongoDBHasTransactionsBehindTheProxy(t *testing.T) {
	t.Parallel()
	const script = `set -e
curl='curl -qs -m 60 -o /dev/null -w %{http_code},'
chaosctl inject 'server_error(node=db,request="insert orders",error=deadlock,count=1)' -- $curl -X POST $CHAOS_ADDRESS/orders/1
chaosctl inject 'server_error(node=db,request="update totals",error=deadlock,count=1)' -- $curl -X POST $CHAOS_ADDRESS/orders/2
chaosctl inject 'server_error(node=db,request="find orders",error=timeout,count=1)' -- $curl $CHAOS_ADDRESS/orders/2
chaosctl inject 'kill(node=db)' --for 1ms >&2
$curl $CHAOS_ADDRESS/orders/2
$curl -X POST $CHAOS_ADDRESS/orders/3`
	for _, lab := range []string{"sandbox", "plain"} {
		t.Run(lab, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			if err := gobuild.Programs(t.Context(), w.dir, "chaosctl/test/services/mongoshop"); err != nil {
				t.Fatal(err)
			}
			w.writeText(t, "shop.yaml", mongoShop)
			args := []string{"up", "--system", "shop.yaml", "--", "sh", "-c", script}
			cmd := w.command(t, currentUser(), args...)
			if lab == "plain" {
				cmd = w.confinedUser(t, args...)
			}
			r := w.runCommand(t, cmd)
			r.wantStatus(t, 0)
			if want := "200,200,504,200,200,"; r.stdout != want {
				t.Errorf("got %q, want %q\n%s", r.stdout, want, r.stderr)
			}
		})
	}
}
