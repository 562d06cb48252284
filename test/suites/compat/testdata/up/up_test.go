// These are a user's tests of 0.7.0, for examples/own-tests/redis.yaml.
package user_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/chaostest"
	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) { os.Exit(chaostest.Main(m, chaos.Builtin())) }

func TestUp(t *testing.T) {
	chaostest.Up(t, chaos.Campaign{System: "redis.yaml", Set: map[string]string{"sync": "no"}}, loseWrite)
}

func TestConnect(t *testing.T) { loseWrite(t, chaostest.Connect(t)) }

func loseWrite(t *testing.T, c *chaostest.Cluster) {
	var fault *chaostest.ActiveFault = c.Fault(`drop_acks(request="SET order")`)
	redis(c.Primary(), "SET", "order", "paid")
	var hits []history.RequestHit = fault.Heal()[0].Requests
	if got := redis(c.Primary(), "GET", "order"); got != "paid" || len(hits) == 0 {
		t.Errorf("read %q after the hits %+v", got, hits)
	}
	var cut chaostest.Evidence = c.Fault("power_cut(node=db)").Heal()[0]
	c.Ready()
	if got := redis(c.Addresses("db")[0], "DBSIZE"); got != "0" || !cut.Effective || cut.Facts["disks_cut"] != 1 {
		t.Errorf("%s keys after %+v", got, cut)
	}
	c.Fault(`drop_acks(request="DEL*")`).AllowNoEffect()
	c.Reset()
}

// redis returns the response or the error.
func redis(address string, words ...string) string {
	out, _ := exec.Command("redis-cli", append([]string{"-u", "redis://" + address}, words...)...).CombinedOutput()
	return strings.TrimSpace(string(out))
}
