//go:build e2e

package e2e_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"chaosctl/metrics"
	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/images"
	"chaosctl/test/support/needs"
)

// imageEntryPoint drops root as official images do, and checks its surroundings.
const imageEntryPoint = `#!/bin/sh -e
if [ "$(id -u)" = 0 ]; then
	chown -R 999 "$DATA" "$FOLDER/mine"
	exec setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
fi
echo changed >"$FOLDER/mine"
echo started >/dev/stdout
test $$ = 1 -a -f /data/seed -a ! -e /dev/shm/healthy -a ! -e /etc/os-release
: >/dev/shm/healthy
eval "$FIRST"
exec "$@"
`

const imageDescription = `vars: {sync: "true", data: /data, first: ""}
node:
  image: ./store.tar
  user: root
  port: 80
  env: {SYNC: "{{.Vars.sync}}", DATA: "{{.Vars.data}}", FIRST: "{{.Vars.first}}", FOLDER: "{{.Folder}}"}
  init: sh -c 'echo >{{.Dir}}/initialized'
  setup: sh -c 'test -f {{.Dir}}/initialized -a -f /dev/shm/checked'
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, cycles: 1}
faults:
  freeze:
    inject: sh -c 'test -f /data/seed && kill -STOP {{.PID}}'
    evidence: grep -q stopped /proc/{{.PID}}/status
    heal: sh -c 'kill -CONT {{.PID}}'
`

// imageWorkspace has the images store.tar and broken.tar, and the descriptions root.yaml and user.yaml.
func imageWorkspace(t *testing.T, u user) workspace {
	t.Helper()
	w := newWorkspace(t, u)
	in := func(name string) string { return filepath.Join(w.dir, name) }
	image := images.Image{
		Programs: []string{"sh", "id", "chown", "setpriv", "grep", "mv", "sleep", in("store") + ":/bin/store"},
		Files:    map[string]string{"/entry": imageEntryPoint, "/data/seed": ""}, Dirs: map[string]int{"/srv": 0},
		Config: v1.Config{
			Entrypoint: []string{"/entry"}, Cmd: []string{"store"}, User: "999", Volumes: map[string]struct{}{"/data": {}},
			Healthcheck: &v1.HealthConfig{Test: []string{"CMD-SHELL", "test -f /dev/shm/healthy && : >/dev/shm/checked"}},
		},
	}
	broken := image
	broken.Config.Cmd = []string{"sh", "-c", ": >/data/rows; exec store"}
	err := errors.Join(
		gobuild.Programs(t.Context(), w.dir, "chaosctl/test/suites/e2e/testdata/image/store"), image.Write(in("store.tar")), broken.Write(in("broken.tar")),
		os.WriteFile(in("root.yaml"), []byte(imageDescription), 0o644),
		os.WriteFile(in("user.yaml"), []byte(strings.Replace(imageDescription, "  user: root\n", "", 1)), 0o644),
		os.WriteFile(in("mine"), []byte("mine"), 0o644), os.Chown(in("mine"), int(u), int(u)), os.Chmod(w.dir, 0o755),
	)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// imageRunner returns a workspace of root, and a function that runs a command on the image there.
func imageRunner(t *testing.T) (workspace, func(status int, args string) result) {
	t.Helper()
	needRoot(t)
	w := imageWorkspace(t, 0)
	return w, func(status int, args string) result {
		t.Helper()
		os.RemoveAll(filepath.Join(w.dir, "runs"))
		r := w.run(t, 0, strings.Fields(args+" --system root.yaml")...)
		r.wantStatus(t, status)
		return r
	}
}

func TestImageAsRoot(t *testing.T) {
	t.Parallel()
	w, run := imageRunner(t)
	run(0, "run --fault stop --fault freeze(for=100ms) --fault power_cut --fault crash_at(function=main.load,during=start)")
	wantOwnFileUnchanged(t, w)
}

func TestImageAsRootUnderOtherFaults(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w, run := imageRunner(t)
	for _, data := range []string{"/data", "/srv"} { // a volume, and the writable layer
		run(0, "run --fault crash_at(call=sync,file=rows) --fault disk_error(operation=write) --set data="+data)
		r := run(1, "run --fault power_cut --settle-timeout 1s --set sync=false --set data="+data)
		if f := finding(t, r.records(t)[0], "acked_lost"); f.Verdict != metrics.Fail {
			t.Errorf("without fsync in %s: %+v", data, f)
		}
	}
	run(0, "run --fault memory_limit(limit=1MiB,for=1s) --writes 1000")
	run(0, "crash-points --writes 2 --crashes-only")
	run(1, "run --fault upgrade --bin-next broken.tar --settle-timeout 1s --writes 100")
	run(3, "run --fault none --set first=missing").wantOneError(t, "exit status 127")
	wantOwnFileUnchanged(t, w)
}

func wantOwnFileUnchanged(t *testing.T, w workspace) {
	t.Helper()
	if text, _ := os.ReadFile(filepath.Join(w.dir, "mine")); string(text) != "mine" {
		t.Errorf("the container has changed the user's file to %q", text)
	}
}

func TestImageLosesPowerWithoutRoot(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := ordinaryUser()
	w := imageWorkspace(t, u)
	run := func(status int, args string) result {
		t.Helper()
		os.RemoveAll(filepath.Join(w.dir, "runs"))
		r := w.run(t, u, strings.Fields(args+" --system user.yaml")...)
		r.wantStatus(t, status)
		return r
	}
	for _, data := range []string{"/data", "/srv"} { // a volume, and the writable layer
		if passed := run(0, "run --fault power_cut --set data="+data); says(passed.stdout, "cannot explain") {
			t.Errorf("%s:\n%s", data, passed.stdout)
		}
		run(1, "run --fault power_cut --settle-timeout 1s --set sync=false --set data="+data).wantOutput(t, "never synced")
	}
	run(4, "crash-points --writes 2").wantOneError(t, "need the simulated drive")
}

func TestImageWithoutRoot(t *testing.T) {
	t.Parallel()
	u := users()[len(users())-1]
	w := imageWorkspace(t, u)
	w.run(t, u, "run", "--system", "root.yaml", "--fault", "kill").wantOneError(t, "needs root")
	passed := w.run(t, u, "run", "--system", "user.yaml", "--fault", "kill", "--fault", "freeze(for=100ms)", "--id", "x")
	passed.wantStatus(t, 0)
	if !says(passed.stdout, "one user") {
		t.Errorf("the result does not name the limit:\n%s", passed.stdout)
	}
	os.Remove(filepath.Join(w.dir, "store.tar"))
	w.run(t, u, "replay", "runs/x", "--fault", "kill", "--cycle", "1").wantStatus(t, 0)
	r := w.run(t, u, "check-system", "user.yaml")
	r.wantStatus(t, 4)
	r.wantOneError(t, "store.tar", "no such file")
}

func TestImageRestarts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	w := imageWorkspace(t, 0)
	run := func(status int, checker string, args ...string) string {
		t.Helper()
		os.RemoveAll(filepath.Join(w.dir, "runs"))
		r := w.run(t, 0, append([]string{"run", "--system", "root.yaml", "--settle-timeout", "1s"}, args...)...)
		r.wantStatus(t, status)
		return finding(t, r.records(t)[0], checker).Reason
	}
	// The first start and the first restart each write a file. A power cut must keep the former, and lose the latter.
	const once = `first=cd /data; test -e rows || echo x >installed; test -s installed
		if [ -e once ]; then test -s once || exit 42; elif [ -e rows ]; then echo x >once; fi`
	if got := run(1, "crash_recovery", "--set", once, "--schedule", "crash_loop then power_cut"); !strings.Contains(got, "exit status 42") {
		t.Errorf("a restart has synced the disk: %s", got)
	}
	run(1, "acked_lost", "--fault", "upgrade", "--bin-next", "broken.tar", "--writes", "100", "--set", "data=/srv") // only volumes remain
	describe := func(keys string) {
		text := strings.Replace(imageDescription, "  setup:", "  "+keys+"\n  #", 1)
		if err := os.WriteFile(filepath.Join(w.dir, "root.yaml"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	describe("setup: mv /entry /gone")
	if got := run(1, "crash_recovery", "--fault", "kill"); !strings.Contains(got, "/entry") {
		t.Errorf("the service has removed its own program: %s", got)
	}
	describe(`ready: {command: "sh -c 'test -f {{.Dir}}/../oci-volume-data/rows && rm -f {{.Folder}}/.cache/*/images/*/config.json'"}`)
	if got := run(3, "host", "--fault", "kill"); !strings.Contains(got, "cannot start the container of node 0") {
		t.Errorf("the host has lost the image: %s", got)
	}
}
