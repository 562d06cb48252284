//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

const outsideTest = `package faults

import (
	"os"
	"testing"
	"time"

	"chaosctl"
	"chaosctl/chaostest"
)

func TestMain(m *testing.M) {
	r := chaos.Builtin()
	r.Faults = append(r.Faults, FDLimit())
	os.Exit(chaostest.Main(m, r))
}

func TestMemoryServer(t *testing.T) {
	chaostest.Run(t, chaos.Campaign{Faults: []string{"fd_limit"}, Cycles: 1, MaxRecovery: time.Minute, QuorumTimeout: 2 * time.Second})
}

func TestEtcd(t *testing.T) {
	chaostest.Run(t, chaos.Campaign{System: "etcd", Faults: []string{"fd_limit"}, Cycles: 1, MaxRecovery: time.Minute, QuorumTimeout: 2 * time.Second})
}
`

// TestModuleOutsideTheCheckout follows docs/guides/extending.md. The clone has the last commit, not changes since then.
func TestModuleOutsideTheCheckout(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	checkout, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "path") // with the server, but without chaosctl
	script := `set -e
git clone --quiet --depth 1 "file://$1" chaosctl
mkdir path mine
ln -s "$2" path/
cd mine
cp ../chaosctl/examples/faults/fd_limit.go .
printf %s "$3" >mine_test.go
go mod init example.com/mine
echo 'replace chaosctl => ../chaosctl' >>go.mod
go get chaosctl@v0.0.0
go mod tidy
go test -trimpath -vet=off -ldflags=-w -count 1 -v`
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", checkout, program("ai-memory"), outsideTest)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "CGO_ENABLED=0", fmt.Sprintf("PATH=%s:%s", path, os.Getenv("PATH")))
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestMemoryServer") || !strings.Contains(string(out), "--- PASS: TestEtcd") {
		t.Errorf("got %v, want two passed campaigns:\n%s", err, out)
	}
}
