//go:build realclients

package realclients_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func run(t *testing.T, dir string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), args[0], args[1:]...)
	command.Dir = dir
	output, err := command.CombinedOutput()
	t.Logf("%s", output)
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
}

func inBin(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs("../../../bin/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func chaosctl(t *testing.T, dir string, args ...string) {
	t.Helper()
	run(t, dir, append([]string{inBin(t, "chaosctl")}, args...)...)
}

// The clients have real host names, so they run only in the sandbox, which reaches nothing outside.
func TestSDKsGetFaultsAtTheirRoutes(t *testing.T) {
	const dir = "testdata/providers"
	client := filepath.Join(t.TempDir(), "refund")
	run(t, dir, "go", "build", "-trimpath", "-o", client, "refund.go")
	chaosctl(t, dir, "up", "--lab", "sandbox", "--system", "chaos.yaml", "--", "python3", "check.py", client)
}

func TestCallersWithTheirOwnCertificatesKeepWorking(t *testing.T) {
	dir, err := os.MkdirTemp("", "certificates") //nolint:usetesting // the databases run as other users, who cannot enter that of the test
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	err = errors.Join(os.Chmod(dir, 0o755), os.CopyFS(dir, os.DirFS("testdata/certificates")))
	description, readErr := os.ReadFile(filepath.Join(dir, "chaos.yaml"))
	writeErr := os.WriteFile(filepath.Join(dir, "chaos.yaml"), []byte(strings.ReplaceAll(string(description), "KEYS", dir)), 0o600)
	if err := errors.Join(err, readErr, writeErr); err != nil {
		t.Fatal(err)
	}
	run(t, dir, "sh", "-ec", `
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=own -addext subjectAltName=DNS:mock,DNS:pg -keyout key.pem -out cert.pem 2>/dev/null
		cp key.pem postgres.key; chmod 644 key.pem cert.pem; chmod 600 postgres.key
		if [ "$(id -u)" = 0 ]; then chown postgres postgres.key; fi`)
	chaosctl(t, dir, "up", "--lab", "sandbox", "--system", "chaos.yaml", "--", "python3", "check.py", dir)
}

func TestPasswordsOfMySQLCrossSockets(t *testing.T) {
	const dir = "testdata/passwords"
	t.Setenv("PATH", inBin(t, "tools/mysql/bin")+":"+os.Getenv("PATH"))
	for _, lab := range []string{"sandbox", "plain"} {
		t.Run(lab, func(t *testing.T) {
			chaosctl(t, dir, "up", "--lab", lab, "--system", "chaos.yaml", "--", "sh", "logins.sh")
		})
	}
	chaosctl(t, dir, "crash-points", "--system", "chaos.yaml", "--out", t.TempDir(), "--", "sh", "job.sh")
}
