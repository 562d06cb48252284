//go:build integration

package etcd_test

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/systems/etcd"
	"chaosctl/test/support/systemtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestAdapter(t *testing.T) {
	t.Parallel()
	systemtest.Replicates(t, etcd.New(etcd.Options{Program: "etcd", Timeout: 10 * time.Second}), 2)
}
