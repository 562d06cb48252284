// Package plainlab is the lab for hosts that forbid namespaces. Its nodes are ordinary processes on the loopback interface.
package plainlab

import (
	"context"
	"errors"
	"fmt"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/hostprobe"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/system"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/linux/procs"
)

// Name is the name of the lab.
const Name = "plain"

// Kind returns the lab for a system and its usual number of nodes.
//
// It lacks lab.Commands: the commands of a user's fault, such as tc or pkill, would hit the host. It intercepts only the
// connections between different roles: see network.Intercept.
func Kind(service system.Kind, size int) lab.Kind {
	capabilities := []lab.Capability{lab.Signals, lab.Programs, lab.LocalFiles, lab.LocalProcesses}
	if service.Roles.AreDifferent() {
		capabilities = append(capabilities, lab.Connections)
	}
	return lab.Kind{
		Name:         Name,
		Capabilities: capabilities,
		Host:         relayingHost{hostprobe.WithoutSandbox(host{})},
		SharesHost:   true,
		Check:        func(ctx context.Context) error { return check(ctx, service, size) },
		Open:         func(ctx context.Context, nodes int) (lab.Lab, error) { return open(ctx, service, nodes) },
	}
}

func check(ctx context.Context, service system.Kind, nodes int) error {
	if err := procs.CheckMarks(); err != nil {
		return unavailable(service, err)
	}
	if service.IsConfined {
		if err := procs.OnSpareThread(confine.CheckGuard); err != nil {
			return &lab.UnavailableError{Err: confine.Unconfined(err)}
		}
	}
	var claims claim.Set
	defer claims.Release()
	endpoints, _, err := claimEndpoints(ctx, &claims, service, nodes)
	if err == nil {
		err = newGuard(endpoints, procs.NewFamily()).CheckPorts()
	}
	if err != nil {
		return unavailable(service, err)
	}
	return nil
}

func unavailable(service system.Kind, err error) error {
	return &lab.UnavailableError{Err: fmt.Errorf("%s cannot run without a sandbox: %w", service.Name, err)}
}

// relayingHost is a feature.Relayer.
type relayingHost struct{ *hostprobe.Host }

func (relayingHost) RelaysConnections() {}

type host struct{ sandboxlab.Host }

// OpenDevice implements lab.Host. It refuses loop devices even to root, because a mount would outlive chaosctl.
func (h host) OpenDevice(path string) error {
	if path == simdisk.ControlDevice {
		return errors.New("only a sandbox can mount disks, and this is the plain lab")
	}
	return h.Host.OpenDevice(path)
}
