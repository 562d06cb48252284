//go:build integration

package redis_test

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/redis"
	"chaosctl/test/support/systemtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestAdapter(t *testing.T) {
	t.Parallel()
	for name, synchronous := range map[string]bool{"asynchronous": false, "wait": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			replicates := systemtest.ReplicatesAsynchronously
			if synchronous {
				replicates = systemtest.ReplicatesBetweenFailovers // WAIT does not bind Sentinel
			}
			adapter := redis.Kind(synchronous).Open(system.Options{Program: "redis-server", Timeout: 10 * time.Second})
			replicates(t, adapter.(*redis.Adapter), 2)
		})
	}
}
