//go:build integration

package journal_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/hosts/agent/journal"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/internal/linux/hostcmd"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEntryStaysUntilTheNodeIsReady(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var isSick atomic.Bool
	health := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if isSick.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer health.Close()
	node, start := exec.Command("sleep", "600"), (*exec.Cmd).Start
	must(node.Start())
	defer func() { _, _ = node.Process.Kill(), node.Wait() }()
	service := daemon.Service{PIDs: &hostcmd.Command{Args: []string{"echo", fmt.Sprint(node.Process.Pid)}}, Probe: health.URL, Patience: time.Millisecond}
	service, err := service.Observe(t.Context(), start)
	must(err)
	j, err := journal.Create(t.TempDir())
	must(err)
	defer j.Lock.Close()
	_, err = j.Add(journal.Undo{What: "start it", Service: &service, Command: &hostcmd.Command{Args: []string{"false"}}})
	must(err)

	isSick.Store(true)
	if _, err := j.Heal(start); !errors.Is(err, daemon.ErrNotReady) || len(j.Pending()) != 1 {
		t.Errorf("a sick node gives %v, and leaves %q", err, j.Pending())
	}
	isSick.Store(false)
	if done, err := j.Heal(start); err != nil || len(done)+len(j.Pending()) > 0 {
		t.Errorf("a healthy node gives %q and %v, and leaves %q", done, err, j.Pending())
	}
}
