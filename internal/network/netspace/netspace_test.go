package netspace_test

import (
	"errors"
	"os"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/netspace"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// The rules of a container must never end up in the network of the host.
func TestHostIsToldFromContainers(t *testing.T) {
	self, _ := procs.Identify(os.Getpid())
	if n, err := netspace.Of(self); err != nil || n.ID != "" {
		t.Errorf("the own network: %+v, %v", n, err)
	}
	self.Started++
	if _, err := netspace.Of(self); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a reused pid: %v", err)
	}
	if n, exists := netspace.Find("net:[1]"); exists {
		t.Errorf("a network that has ended: %+v", n)
	}
}
