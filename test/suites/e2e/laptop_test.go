//go:build e2e

package e2e_test

import (
	"bufio"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestApplicationStartsAsOnALaptop(t *testing.T) {
	t.Parallel()
	const credential = "Zq8x7Lm2Vt9Rk4Wp6Yb3"
	u := slices.Max(users())
	w := newWorkspace(t, u)
	if err := os.CopyFS(w.dir, os.DirFS("testdata/laptop")); err != nil {
		t.Fatal(err)
	}
	run := func(status int, command string, texts ...string) {
		t.Helper()
		r := w.run(t, u, strings.Fields(command)...)
		r.wantStatus(t, status)
		wantPrinted(t, r, texts...)
	}
	run(2, "check-system app.yaml", "line 3, column 46: roles.web.env_file", "no such file")

	w.writeText(t, "settings", "export REDIS_HOST=localhost\r\nREPLACED=no\r\nMAILER="+credential+"\r\n")
	run(0, "check-system app.yaml")
	run(0, "run --system app.yaml --id a --cycles 1 --writes 40 --fault drop_acks(request=SADD*,count=1,for=2s)")
	isRedacted := false
	err := filepath.WalkDir(filepath.Join(w.dir, "runs"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text := string(fileContent(t, path))
		isRedacted = isRedacted || strings.Contains(text, "my key is [redacted]")
		if strings.Contains(text, credential) {
			t.Errorf("%s has the credential", path)
		}
		return nil
	})
	if err != nil || !isRedacted {
		t.Errorf("no log is redacted: %v", err)
	}

	if err := os.Remove(filepath.Join(w.dir, "settings")); err != nil {
		t.Fatal(err)
	}
	run(0, "show runs/a --cycle 1")
	run(4, "replay runs/a --cycle 1", "roles.web.env_file")
}

func TestFailingStartAndWarmUpShowTheirMessage(t *testing.T) {
	t.Parallel()
	const server = `require("http").createServer((_, r) => { console.error(new Error("no engine")); r.statusCode = 500; r.end("oops") }).listen(8080)`
	const hang = `console.error("Error: no license"); setInterval(() => {}, 1000)`
	for _, c := range []struct{ program, init, want string }{
		{`throw new Error("URL" + " is not set")`, "true", "Error: URL is not set"},
		{hang, "true", "waits for port 8080; its log says: Error: no license"},
		{hang, "node app.js", "waits for node.init; its log says: Error: no license"},
		{server, "true", "says: Error: no engine"},
	} {
		t.Run(c.want, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.writeText(t, "app.js", c.program)
			w.writeText(t, "app.yaml", `{node: {init: "`+c.init+`", command: node app.js, ready_timeout: 10m}, write: "PUT /{{.Key}}/{{.Value}}", read: "GET /{{.Key}}"}`)
			cmd := w.command(t, currentUser(), "run", "--system", "app.yaml", "--fault", "kill", "--cycles", "1")
			output, err := cmd.StderrPipe()
			if err := errors.Join(err, cmd.Start()); err != nil {
				t.Fatal(err)
			}
			var seen string
			for lines := bufio.NewScanner(output); !strings.Contains(seen, c.want) && lines.Scan(); {
				seen += lines.Text() + "\n"
			}
			_ = cmd.Process.Signal(os.Interrupt)
			_ = cmd.Wait() // it fails either way
			if !strings.Contains(seen, c.want) {
				t.Errorf("the output lacks %q:\n%s", c.want, seen)
			}
		})
	}
}

func TestUpListsRequestsAndRestartsAfterALateCrash(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspace(t, currentUser()))
	// The fault ends with its only request, before the node does.
	const script = `curl -fsS -d 'drop_acks(request="SET key",count=1)' $CHAOS_URL/faults; redis-cli SET key 1
		curl -fsS $CHAOS_URL/requests; redis-cli SHUTDOWN
		while curl -fsS $CHAOS_URL/cluster | grep -q '"running":true'; do :; done
		curl -sS -X DELETE $CHAOS_URL/faults/1; redis-cli PING`
	r := w.run(t, currentUser(), upRedis("--", "sh", "-c", script)...)
	wantPrinted(t, r, `"from_role":"command","to":0,"to_role":"db"`, `"name":"SET key"`, `"code":"crashed"`, `"down":[]`, "PONG")
}

// TestLocalhostKeepsTheKeepAliveOfItsClient waits for a response that only the probes of TCP can give up on.
func TestLocalhostKeepsTheKeepAliveOfItsClient(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspace(t, slices.Max(users())))
	w.writeText(t, "client.py", `import socket, chaosctl_up
conn = socket.create_connection(("::1", 6379), timeout=60)
conn.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
    conn.setsockopt(socket.IPPROTO_TCP, option, 1)
conn.sendall(b"BLPOP empty 0\r\n")
with chaosctl_up.Chaos().fault("partition(nodes=db)"):
    try:
        conn.recv(1)
    except ConnectionResetError:
        print("noticed")
`)
	wantPrinted(t, w.run(t, slices.Max(users()), upRedis("--", "python3", "client.py")...), "noticed\n")
}
