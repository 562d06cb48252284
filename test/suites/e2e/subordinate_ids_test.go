//go:build e2e

package e2e_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"chaosctl/test/support/images"
)

// withSubordinateIDs returns a command of nobody, who has subordinate ids in its mount namespace only.
func (w workspace) withSubordinateIDs(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	const script = `echo nobody:300000:65536 >ids; mount --bind ids /etc/subuid; mount --bind ids /etc/subgid
		unset CHAOSCTL_SUBORDINATE_IDS; exec ` + asNobody + `"$0" "$@"`
	cmd := w.command(t, 0, args...)
	cmd.Path = "/bin/sh"
	cmd.Args = append([]string{"sh", "-ec", script}, cmd.Args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	return cmd
}

func TestImageWithSubordinateIDs(t *testing.T) {
	t.Parallel()
	needRoot(t)
	w := imageWorkspace(t, nobody)
	image := images.Image{
		Programs: []string{"sh", "id", "chown", "setpriv", filepath.Join(w.dir, "store") + ":/bin/store"},
		Files:    map[string]string{"/entry": imageEntryPoint, "/data/seed": "", "/srv/config": ""}, Dirs: map[string]int{"/srv": 999},
		Config: v1.Config{Entrypoint: []string{"/entry"}, Cmd: []string{"store"}},
	}
	if err := image.Write(filepath.Join(w.dir, "store.tar")); err != nil {
		t.Fatal(err)
	}
	const checkOwners = "first=test -O /srv -a ! -w /srv/config; : >/dev/shm/checked"
	command := func(flags string) *exec.Cmd {
		return w.withSubordinateIDs(t, append([]string{"run", "--system", "root.yaml", "--set", checkOwners}, strings.Fields(flags)...)...)
	}
	r := w.runCommand(t, command("--fault kill --cycles 2 --parallel 2 --workers 1"))
	r.wantStatus(t, 0)
	if notes := strings.Join(r.summary(t).Notes, "\n"); strings.Contains(notes, "one user") {
		t.Errorf("notes: %s", notes)
	}

	// With the id of the user, the entry point can write to the user's mounted file.
	ownID := strings.Replace(imageDescription, "user: root", `user: "65534"`, 1)
	if err := os.WriteFile(filepath.Join(w.dir, "user.yaml"), []byte(ownID), 0o644); err != nil {
		t.Fatal(err)
	}
	w.runCommand(t, w.withSubordinateIDs(t, "run", "--system", "user.yaml", "--fault", "none", "--set", "data=/tmp",
		"--set", "first=: >/dev/shm/checked")).wantStatus(t, 0)

	killed := command("--fault freeze(for=10s) --cycles 6 --parallel 1 --id killed")
	killed.Stderr = t.Output()
	if err := killed.Start(); err != nil {
		t.Fatal(err)
	}
	hasData := func() bool {
		found, _ := exec.Command("find", filepath.Join(w.dir, "runs/killed"), "-name", "rows", "-uid", "300998").Output()
		return len(found) > 0
	}
	for deadline := time.Now().Add(time.Minute); !hasData(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the container has written no file with a subordinate id")
		}
	}
	_ = errors.Join(killed.Process.Signal(os.Kill), killed.Wait())
	wantNoResidue(t, w)
	remove := exec.Command("sh", "-c", asNobody+"rm -r runs .cache")
	remove.Dir = w.dir
	if output, err := remove.CombinedOutput(); err != nil {
		t.Errorf("the user cannot remove the results and the cache: %v: %s", err, output)
	}
}
