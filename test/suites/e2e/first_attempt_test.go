//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

func TestControlMeetsEachOfManyOperations(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	text.WriteString(ordersNode + `invariants: {kept: {request: GET /orders, result: '. as $orders | all($acked[] | select(.name == "op7"); $orders[.key] != null)'}}
operations:
  op7: {request: "PUT /orders/{{.Key}}", body: "{}"}
`)
	for i := range 29 {
		fmt.Fprintf(&text, "  other%d: {request: 'PUT /orders/{{.Key}}', body: '{}', weight: 100}\n", i)
	}
	if s := newOrders(t, text.String()).killOrders(0); s.LossControl == nil || !s.LossControl.Reported {
		t.Errorf("the control is %+v", s.LossControl)
	}
}

// closingServer closes each connection first, and sets no SO_REUSEADDR.
const closingServer = `import socket, sys
server = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET)
server.bind((sys.argv[1], int(sys.argv[2])))
server.listen(128)
while True:
    with server.accept()[0] as c, c.makefile("rb") as f:
        try:
            while f.readline().strip(): pass
            c.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
        except OSError: pass
`

func TestNewClusterInheritsNoSockets(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ node, lab string }{
		"closed connections": {`command: "python3 -S server.py {{.Host}} {{.Port}}"`, "sandbox"},
		"of IPv6":            {`command: "python3 -S server.py :: {{.Port}}"`, "sandbox"},
		"in the plain lab":   {`command: "python3 -S server.py {{.Host}} {{.Port}}"`, "plain"},
		"the listener of a step": {`command: "python3 -S server.py {{.Host}} {{.Port}}", init: "python3 -S -c ` +
			`'import os, socket, time; s = socket.create_server((str(), 9000)); os.fork() or time.sleep(600)'"`, "sandbox"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := project{newWorkspace(t, currentUser()), t}
			p.save("server.py", closingServer)
			p.save("app.yaml", "node: {"+test.node+"}\noperations: {call: POST /calls}\nguarantees: {durable: false}\n")
			p.ask(0, "run", "--system", "app.yaml", "--fault", "none", "--cycles", "2", "--parallel", "1", "--lab", test.lab)
		})
	}
}

func TestReproducerOfASlowServiceKeepsItsLimit(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newOrders(t, `node: {command: "sh -c 'sleep 4; exec python3 -S {{.Folder}}/orders.py {{.Port}} {{.Dir}} forgets'", ready_timeout: 60s}
operations: {order: {request: "PUT /orders/{{.Key}}", body: "{}"}}
invariants: {kept: {request: GET /orders, result: ". as $orders | all($acked[]; $orders[.key] != null)"}}
`)
	cmd := p.command(t, currentUser(), "version") // for run, it would add a recovery limit
	cmd.Args = append(cmd.Args[:1], "run", "--system", "orders.yaml", "--fault", "kill", "--cycles", "1")
	p.runCommand(t, cmd).wantStatus(t, 1)
	s := p.summary(t)
	wantPhrases(t, "the notes", strings.Join(s.Notes, "\n"), "fitted to the measured speed: --max-recovery")
	wantPhrases(t, "the reproducer", string(fileContent(t, filepath.Join(p.campaign(t), "reproducers", filepath.Base(s.Failures[0].Reproducer)))), "allowance=")
}

// TestSurveyWaitsForALateReplica starts slowly, so that its first attempt ends right after the survey.
func TestSurveyWaitsForALateReplica(t *testing.T) {
	t.Parallel()
	const lag = "import time; time.sleep(node == nodes[2] and 0.7)\n        try:"
	p := project{newWorkspace(t, currentUser()), t}
	p.save("primary.py", "import time; time.sleep(3)\n"+strings.Replace(string(fileContent(t, "testdata/primary.py")), "try:", lag, 1))
	p.save("primary.yaml", string(fileContent(t, "testdata/primary.yaml")))
	cmd := p.command(t, currentUser(), "version") // for run, it would add a recovery limit
	cmd.Args = append(cmd.Args[:1], "run", "--system", "primary.yaml", "--fault", "none", "--cycles", "1", "--writes", "20")
	p.runCommand(t, cmd).wantStatus(t, 0)
	wantPhrases(t, "the notes", strings.Join(p.summary(t).Notes, "\n"), "fitted to the measured speed")
}
