package describe_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/describe"
	"chaosctl/runner/load/application"
)

func TestRunsOfDrivers(t *testing.T) {
	t.Parallel()
	system, node := open(t, `node: {command: x}
drivers:
  accepted: {command: sh -c "exit 3", ok: [3]}
  loud: sh -c "yes | head -c 9000000; echo crossed >&2; exit 99"
  endless: {command: sleep 1000, timeout: 10ms}
  missing: ./missing`, "127.0.0.1:1")
	for name, want := range map[string]string{"accepted": "||", "loud": "y\ncrossed|exit status 99|", "endless": "||it did not finish", "missing": "||it did not start"} {
		r := system.(application.DriverRunner).RunDriver(t.Context(), node, name)
		if r.Passed != (name == "accepted") || len(r.Detail) > 2048 || !strings.Contains(r.Detail+"|"+r.Error+"|"+r.Problem, want) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestConsentCoversDriversAndAfterStart(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(`attach: {nodes: [{address: "127.0.0.1:1", unit: u}]}
node: {after_start: POST /unseal}
login: {request: POST /login, save: {token: .}}
drivers: {load: "k6 {{.Address}} {{.Values.token}}"}`, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Attached().Nodes[0].Commands; !slices.Equal(got, []string{"node.after_start: POST /unseal", "drivers.load: k6 127.0.0.1:1 <token>"}) {
		t.Errorf("got %q", got)
	}
}
