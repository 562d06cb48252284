//go:build integration

package nats_test

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/nats"
	"chaosctl/test/support/systemtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestAdapter(t *testing.T) {
	t.Parallel()
	systemtest.Replicates(t, open(), 2)
}

func TestReadingIsOfOneNode(t *testing.T) {
	t.Parallel()
	systemtest.ReadsOneNode(t, open(), 2, 600)
}

func open() *nats.Adapter {
	return nats.Kind().Open(system.Options{Program: "nats-server", Timeout: 10 * time.Second}).(*nats.Adapter)
}
