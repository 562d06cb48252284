//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/images"
	"chaosctl/test/support/needs"
)

// privateHost runs a command as the user $1, with a /dev of that user and two more open files. It fails if one of them changes.
// It needs a new mount namespace.
const privateHost = `owner=$1; shift
mount -t tmpfs -o mode=755 tmpfs /dev
for device in 'null c 1 3' 'zero c 1 5' 'full c 1 7' 'random c 1 8' 'urandom c 1 9' 'tty c 5 0'; do mknod -m 666 /dev/$device; done
mkdir -p mine && echo mine >mine/file && chown -R $owner:$owner /dev/* mine
exec </dev/null 8>>mine/file 9<mine
describe() { stat -c '%n %u:%g %a %s' /dev/* mine mine/*; }
before=$(describe)
setpriv --reuid $owner --regid $owner --clear-groups "$@"
[ "$(describe)" = "$before" ] || { describe >&2; exit 99; }
`

// carelessScript changes every file that it has. It only asks about those in /proc, because they belong to the real host.
const carelessScript = `#!/bin/sh
for file in /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /dev/stdin /dev/fd/8 /dev/fd/9/file "$FOLDER/mine/file"; do
	chown 999 "$file"
	chmod 640 "$file"
done
echo changed >>/dev/fd/8
set -e
test ! -w /proc/meminfo -a ! -w /proc/sys/kernel/hostname -a -w /proc/self/oom_score_adj
echo discarded >/dev/null
exec "$@"
`

const carelessDescription = `node:
  image: ./store.tar
  port: 80
  env: {DATA: /tmp, FOLDER: "{{.Folder}}"}
  command: /careless store
  init: /careless
  setup: /careless
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
`

func TestImageLeavesHostFilesAlone(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	for _, u := range users() {
		t.Run(fmt.Sprint(u), func(t *testing.T) {
			t.Parallel()
			w := carelessWorkspace(t, u)
			runOnPrivateHost(t, w, u, carelessDescription).wantStatus(t, 0)
			runOnPrivateHost(t, w, u, strings.Replace(carelessDescription, "setup: /careless", "setup: /careless test {{.PID}}", 1)).wantStatus(t, 0)
			for _, program := range []string{"/proc/self/exe", "/indirect"} {
				description := strings.Replace(carelessDescription, "init: /careless", "init: "+program, 1)
				runOnPrivateHost(t, w, u, description).wantOneError(t, "/proc/self/exe is outside the container")
			}
		})
	}
}

func carelessWorkspace(t *testing.T, u user) workspace {
	t.Helper()
	w := newWorkspace(t, u)
	image := images.Image{
		Programs: []string{"sh", "chown", "chmod", "test", filepath.Join(w.dir, "store") + ":/bin/store"},
		Files:    map[string]string{"/careless": carelessScript, "/indirect": "#!/proc/self/exe\n"},
		Config:   v1.Config{Healthcheck: &v1.HealthConfig{Test: []string{"CMD", "/careless"}}},
	}
	err := errors.Join(gobuild.Programs(t.Context(), w.dir, "chaosctl/test/suites/e2e/testdata/image/store"), image.Write(filepath.Join(w.dir, "store.tar")))
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func runOnPrivateHost(t *testing.T, w workspace, u user, description string) result {
	t.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, "service.yaml"), []byte(description), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := w.command(t, 0, strings.Fields("run --system service.yaml --fault none --nodes 1 --cycles 1 --writes 10")...)
	cmd.Path = "/bin/sh"
	cmd.Args = append([]string{"sh", "-ec", privateHost, "sh", fmt.Sprint(int(u))}, cmd.Args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS} // Go also makes the mounts private
	return w.runCommand(t, cmd)
}
