//go:build integration

package chaostest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/chaostest"
)

func TestUpCutsPower(t *testing.T) {
	t.Parallel()
	for sync, want := range map[string]string{"always": "paid", "no": ""} {
		t.Run(sync, func(t *testing.T) {
			system := chaos.Campaign{System: "../examples/own-tests/redis.yaml", Set: map[string]string{"sync": sync}}
			chaostest.Up(t, system, func(t *testing.T, c *chaostest.Cluster) {
				redis(t, c.Primary(), "SET", "order", "paid")
				evidence := c.Fault("power_cut(node=db)").Heal()
				if got := redis(t, c.Addresses("db")[0], "GET", "order"); got != want || evidence[0].Facts["disks_cut"] != 1 {
					t.Errorf("read %q, want %q, after %+v", got, want, evidence)
				}
			})
		})
	}
}

func TestResetKeepsTheFilesOfTheTest(t *testing.T) {
	t.Parallel()
	chaostest.Up(t, chaos.Campaign{System: "../examples/own-tests/redis.yaml"}, func(t *testing.T, c *chaostest.Cluster) {
		own := filepath.Join(t.TempDir(), "own")
		if err := os.WriteFile(own, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		address := c.Primary()
		redis(t, address, "SET", "order", "paid")
		c.Fault("nothing").AllowNoEffect()
		c.Reset()
		if keys := redis(t, address, "DBSIZE"); keys != "0" {
			t.Errorf("the new cluster has %s keys", keys)
		}
		if _, err := os.Stat(own); err != nil {
			t.Error(err)
		}
	})
}

func redis(t *testing.T, address string, words ...string) string {
	t.Helper()
	out, err := exec.Command("redis-cli", append([]string{"-e", "-u", "redis://" + address}, words...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}
