package server_test

import (
	"log/slog"
	"regexp"
	"testing"
	"time"
)

func TestQuorumBelowMajorityWarns(t *testing.T) {
	t.Parallel()
	warning := regexp.MustCompile(`WARN.*below a majority.*--quorum-writes (\d+)`)
	for _, test := range []struct {
		nodes, writes int
		advice        string
	}{{2, 1, "2"}, {3, 1, "2"}, {4, 2, "3"}, {5, 2, "3"}, {2, 2, ""}, {3, 0, ""}, {3, 2, ""}, {4, 3, ""}, {3, 9, ""}} {
		logged := &safeBuffer{}
		n := newCluster(t, test.nodes, test.writes, time.Second)[0]
		n.config.Logger = slog.New(slog.NewTextHandler(logged, nil))
		n.start(t)
		n.shutDown(t)
		advice := ""
		if match := warning.FindStringSubmatch(logged.String()); match != nil {
			advice = match[1]
		}
		if advice != test.advice {
			t.Errorf("want %+v, got the log:\n%s", test, logged)
		}
	}
}
