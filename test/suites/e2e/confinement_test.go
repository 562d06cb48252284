//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/test/support/needs"
)

// checkout is a project whose service would change the project's own files.
type checkout struct {
	workspace
	t      *testing.T
	user   user
	before map[string]string
}

func newCheckout(t *testing.T, u user) checkout {
	t.Helper()
	c := checkout{workspace: newWorkspace(t, u), t: t, user: u}
	if err := os.CopyFS(c.dir, os.DirFS("testdata/confined")); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(c.dir, "incoming"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.writeText(t, "incoming/mine", "the developer's")
	c.writeText(t, "notes", "")
	if out, err := exec.Command("chown", "-R", fmt.Sprintf("%d:%d", u, u), c.dir).CombinedOutput(); err != nil && u != currentUser() {
		t.Fatalf("chown: %v: %s", err, out)
	}
	c.before = c.files()
	return c
}

// files returns all contents by their paths, without the results.
func (c checkout) files() map[string]string {
	c.t.Helper()
	all := map[string]string{}
	err := fs.WalkDir(os.DirFS(c.dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if path == "runs" {
			return fs.SkipDir
		}
		if err == nil && entry.Type().IsRegular() {
			all[path] = string(fileContent(c.t, filepath.Join(c.dir, path)))
		}
		return err
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return all
}

// campaign runs one in which nothing is shared.
func (c checkout) campaign(status int, flags string, words ...string) result {
	c.t.Helper()
	cmd := c.command(c.t, c.user, slices.Concat(strings.Fields("run --system app.yaml --max-recovery 10s "+flags), words)...)
	cmd.Env = append(cmd.Env, "CHAOSCTL_SHARE=")
	r := c.runCommand(c.t, cmd)
	r.wantStatus(c.t, status)
	return r
}

func (c checkout) edit(name, from, to string) {
	c.t.Helper()
	c.writeText(c.t, name, strings.Replace(string(fileContent(c.t, filepath.Join(c.dir, name))), from, to, 1))
}

func (c checkout) wantUnchanged() {
	c.t.Helper()
	if now := c.files(); !maps.Equal(now, c.before) {
		c.t.Errorf("the project now has %q", now)
	}
}

// startProvider returns the address of a server on the host, and the number of its connections.
func startProvider(t *testing.T, network, address string) (string, *atomic.Int32) {
	t.Helper()
	server, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	var count atomic.Int32
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			count.Add(1)
			conn.Read(make([]byte, 16))
			conn.Write([]byte("ok"))
			conn.Close()
		}
	}()
	return server.Addr().String(), &count
}

// The orders pass through /tmp and through the node's folder, from which the kernel cannot rename them into the copy.
func TestClusterChangesItsOwnCopy(t *testing.T) {
	t.Parallel()
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, u)
			c.campaign(0, "--fault kill --cycles 2 --parallel 2")
			c.campaign(0, "--fault none --cycles 1 --set staging=")
			c.campaign(0, "--fault none --cycles 1 --set orders=")
			c.wantUnchanged()

			c.campaign(0, "--fault none --cycles 1 --allow notes --allow new")
			if notes := c.files()["notes"]; !strings.Contains(notes, "init\n") || !strings.Contains(notes, "invariant\n") {
				t.Errorf("the allowed file has %q", notes)
			}
		})
	}
}

func TestPlainLabRefusesChanges(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, slices.Max(users()))
	r := c.campaign(3, "--lab plain --fault kill --cycles 1")
	wantPrinted(t, r, "refused a change of", "incoming", "{{.Dir}}")
	c.wantUnchanged()

	if err := os.RemoveAll(filepath.Join(c.dir, "incoming")); err != nil {
		t.Fatal(err)
	}
	c.before = c.files()
	r = c.campaign(0, "--lab plain --fault kill --cycles 1 --set orders= --set staging=")
	wantPrinted(t, r, "refused a change of", "notes")
	c.wantUnchanged()
}

func TestServersOfTheHostAreRefusedAndNamed(t *testing.T) {
	t.Parallel()
	for _, lab := range []string{"sandbox", "plain"} {
		for _, network := range []string{"tcp", "unix"} {
			t.Run(lab+"/"+network, func(t *testing.T) {
				t.Parallel()
				c := newCheckout(t, currentUser())
				os.RemoveAll(filepath.Join(c.dir, "incoming"))
				address, connections := startProvider(t, network, map[string]string{"tcp": "127.0.0.1:0", "unix": c.dir + "/bank"}[network])
				flags := "--cycles 1 --set orders= --set staging= --lab " + lab + " --set provider=" + address
				r := c.campaign(3, flags+" --fault kill --set on_refusal=skip")
				wantPrinted(t, r, address, "by a role")
				if connections.Load() > 0 || strings.Contains(r.stdout, "FAIL") {
					t.Errorf("the server has got %d connections:\n%s", connections.Load(), r.stdout)
				}
				if network == "unix" { // a folder that may change does not open the servers in it
					c.campaign(3, flags+" --fault none --set on_refusal=skip --allow "+c.dir)
				}
				c.campaign(0, flags+" --fault none --allow "+address)
				if connections.Load() == 0 {
					t.Error("the allowed server has got no connection")
				}
			})
		}
	}
}

func TestHostNamesAreRefusedOrAllowed(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, currentUser())
	r := c.campaign(0, "--fault none --cycles 1 --set on_refusal=ignore --set provider=bank.invalid:443")
	wantPrinted(t, r, `"bank.invalid"`)
}

// A service that does without a server must still answer for its own mistakes.
func TestRefusedServerExcusesNoLoss(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, currentUser())
	description := string(fileContent(t, filepath.Join(c.dir, "app.yaml")))
	description = strings.Replace(description, "python3 app.py", `sh -c 'rm -f {{.Dir}}/*; exec python3 {{.Folder}}/app.py'`, 1)
	c.writeText(t, "app.yaml", strings.Replace(description, "durable: false", "durable: true", 1))
	const flags = "--fault kill --cycles 1 --set orders= --set on_refusal=ignore --set provider=127.0.0.1:9"
	// The notes give way to a long failure on the one screen of the default output.
	wantPrinted(t, c.campaign(1, flags+" --verbose"), "127.0.0.1:9")

	// The control must not find the file that keeps the killed node from starting.
	c.writeText(t, "app.yaml", strings.Replace(description, "rm -f {{.Dir}}/*;", "mkdir lock &&", 1))
	wantPrinted(t, c.campaign(1, flags), "File exists")
}

func TestSuiteKeepsItsUser(t *testing.T) {
	t.Parallel()
	u := slices.Max(users())
	c := newCheckout(t, u)
	description := string(fileContent(t, filepath.Join(c.dir, "app.yaml")))
	c.writeText(t, "app.yaml", description+fmt.Sprintf(`drivers: {own: {command: "sh -c 'echo driver >>notes && test $(id -u) = %d'"}}`, u))
	c.before = c.files()
	c.campaign(0, "--fault none --cycles 1")
	c.wantUnchanged()
}

func TestSuiteFindsItsNodeInThePlainLab(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, currentUser())
	os.RemoveAll(filepath.Join(c.dir, "incoming"))
	c.campaign(0, "--lab plain --fault none --cycles 1 --set orders= --set staging= --allow notes --",
		"sh", "-c", `curl -fsS "http://$CHAOS_HOST:$CHAOS_PORT/" "http://$CHAOS_ADDRESS/"`)
}

func TestAllowedFileCanBeReplaced(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, currentUser())
	c.edit("app.yaml", "echo init >>{{.Folder}}/notes || true", `cd {{.Folder}} && echo new >state.tmp && python3 -c "import os; os.rename(\"state.tmp\", \"state\")"`)
	c.writeText(t, "state", "old\n")
	c.campaign(0, "--fault none --cycles 1 --allow state")
	if state := c.files()["state"]; state != "new\n" {
		t.Errorf("the allowed file has %q", state)
	}
}

func TestCopyHasTheUsersFoldersBelowThoseOfRoot(t *testing.T) {
	t.Parallel()
	needRoot(t)
	c := newCheckout(t, nobody)
	parent, err := os.MkdirTemp("/var/tmp", "chaosctl-e2e-")
	orders := filepath.Join(parent, "lib/orders")
	if err := errors.Join(err, os.Chmod(parent, 0o755), os.MkdirAll(orders, 0o755), os.Chown(orders, nobody, nobody)); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(parent)
	c.campaign(0, "--fault none --cycles 1 --set orders="+orders)
	if left, _ := os.ReadDir(orders); len(left) > 0 {
		t.Errorf("the host has the orders %v", left)
	}
}

// WSL and AppImages mount something there, which keeps an ordinary user from covering /tmp with one overlay.
func TestCopyWorksBesideAMountInTmp(t *testing.T) {
	t.Parallel()
	needRoot(t)
	c := newCheckout(t, nobody)
	parent, err := os.MkdirTemp("/tmp", "chaosctl-e2e-")
	point := filepath.Join(parent, "mounted")
	if err := errors.Join(err, os.Chmod(parent, 0o777), os.Mkdir(point, 0o755)); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(parent)
	if err := unix.Mount("tmpfs", point, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(point, unix.MNT_DETACH)
	c.edit("app.yaml", "echo init", "touch "+parent+"/beside "+point+"/within; echo init")
	c.before = c.files()
	c.campaign(0, "--fault none --cycles 1")
	c.wantUnchanged()
	beside, _ := os.ReadDir(parent)
	if within, _ := os.ReadDir(point); len(beside) != 1 || len(within) != 0 {
		t.Errorf("the host has %v and %v", beside, within)
	}
}

// Under chaosctl up, no process can get a second filter.
func TestHostWithoutConfinementIsRefused(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	c := newCheckout(t, currentUser())
	r := c.run(t, c.user, "up", "--nodes", "1", "--", program("chaosctl"), "run", "--system", "app.yaml", "--lab", "plain", "--fault", "none")
	r.wantStatus(t, 4)
	wantPrinted(t, r, "cannot keep the service from your files", "--allow all")
	c.wantUnchanged()
}
