package timeline

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func TestKillAfterADiskErrorIsShownOnce(t *testing.T) {
	h := &history.History{
		FaultWindows: []history.FaultWindow{
			{Nodes: []int{0}, DiskFailed: true, InjectStarted: time.Second, Healed: 2 * time.Second},
			{Nodes: []int{0}, Killed: true, InjectStarted: 5 * time.Second, Healed: 6 * time.Second},
		},
		Exits:    []history.Exit{{At: 3 * time.Second, Expected: true}, {At: 6 * time.Second, Expected: true}},
		Restarts: []history.Restart{{Started: 4 * time.Second}, {Started: 7 * time.Second}},
	}
	h.Expectations.Guarantees.RestartAfterDiskError = true
	var shown []Offset
	for _, e := range processes(h) {
		if strings.Contains(e.Detail, "restart_after_disk_error") {
			shown = append(shown, e.At)
		}
	}
	if len(shown) != 1 || shown[0] != Offset(3*time.Second) {
		t.Errorf("got kills at %v, want one after 3 s", shown)
	}
}
