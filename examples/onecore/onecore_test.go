package onecore_test

import (
	"os"
	"testing"

	"example.com/mychaos/onecore"

	chaos "chaosctl"
	"chaosctl/chaostest"
)

func TestMain(m *testing.M) {
	r := chaos.Builtin()
	r.Labs = append(r.Labs, onecore.Kind(r.Labs[0]))
	os.Exit(chaostest.Main(m, r))
}

func TestLab(t *testing.T) {
	chaostest.CheckLab(t, chaos.Campaign{System: "etcd", Lab: "one-core"})
}
