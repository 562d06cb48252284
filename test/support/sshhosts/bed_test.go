//go:build integration

package sshhosts_test

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/test/support/sshhosts"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCheckCleanSeesEachLeftover(t *testing.T) {
	host := sshhosts.New(t, 1).Hosts[0]
	for leave, remove := range map[string]string{
		"iptables -A INPUT -p tcp --dport 9 -j DROP": "iptables -F",
		"mkdir -p /var/lib/chaosctl-host/sessions/1": "rm -r /var/lib/chaosctl-host",
		"kill -STOP $(pgrep -x sleep)":               "kill -CONT $(pgrep -x sleep)",
	} {
		sshhosts.Await(t, time.Minute, host.CheckClean)
		if host.Run(leave); host.CheckClean() == nil {
			t.Errorf("the host counts as clean after: %s", leave)
		}
		host.Run(remove)
	}
}
