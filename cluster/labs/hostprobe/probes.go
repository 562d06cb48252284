package hostprobe

import (
	"context"
	"fmt"
	"os"

	"chaosctl/cluster"
	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/runner/event"
)

// useFunc uses a feature, and gets an empty folder for that.
type useFunc func(ctx context.Context, dir string) error

type probe struct {
	use          useFunc
	remedy       string
	needsSandbox bool // it changes mounts or the network
	janitors     []string
}

func probes() map[feature.Feature]probe {
	const otherKernel = "leave the fault out, or use a kernel that "
	return map[feature.Feature]probe{
		feature.DropPackets:  networkProbe(dropPackets, "nf_tables nft_compat"),
		feature.LosePackets:  networkProbe(losePackets, "xt_statistic"),
		feature.DelayPackets: networkProbe(delayPackets, "xt_NFQUEUE nfnetlink_queue"),
		feature.Throttle:     networkProbe(throttle, "xt_NFQUEUE nfnetlink_queue"),
		feature.MatchPorts:   networkProbe(matchPorts, "xt_multiport"),
		feature.Redirect:     networkProbe(redirect, "nft_chain_nat xt_REDIRECT xt_mark"),
		feature.Silence:      networkProbe(silence, "xt_tcpudp tcp_diag; the kernel also needs CONFIG_INET_DIAG_DESTROY"),

		feature.ChangeClock: {use: changeClock, remedy: otherKernel + "has a vDSO with free space, and allows writes to /proc/PID/mem"},
		feature.TraceCalls:  {use: traceCalls, remedy: otherKernel + "allows ptrace (kernel.yama.ptrace_scope) and reports system calls to it"},
		feature.FilterCalls: {use: filterCalls, remedy: otherKernel + "allows the user notifications of seccomp"},

		feature.LimitCPU:    cgroupProbe(cgroup.CPU),
		feature.LimitMemory: cgroupProbe(cgroup.Memory),
		feature.LimitPIDs:   cgroupProbe(cgroup.PIDs),

		feature.CopyFiles: {use: copyFiles, remedy: "install a cp that knows -a, on Debian with: apt-get install coreutils"},
		feature.MountDisks: {
			use: mountDisk, needsSandbox: true,
			remedy: "check mkfs.ext4; as root run: modprobe -a loop ext4 fuse; start a container with --privileged",
		},
		feature.Containers: {
			use: startContainer, needsSandbox: true,
			remedy: "images need overlayfs and pid namespaces, and without root Linux 5.11; as root run: modprobe overlay",
		},
	}
}

// probeProgram uses one feature. Its name looks like a flag, so that an executable that does not know it fails at once.
const probeProgram = "--feature-probe"

// task is the input of probeProgram.
type task struct {
	Feature     feature.Feature
	IsSandboxed bool
}

// Programs returns the child processes that a Host starts.
func Programs() []cluster.Program {
	return []cluster.Program{child.Task(probeProgram, serve), {Name: subjectProgram, Main: serveSubject}}
}

// serve emits an event only if the feature is missing.
func serve(ctx context.Context, t task, parent *child.Parent) error {
	err := t.try(ctx)
	if err == nil || lacksSandbox(err) {
		return nil
	}
	return parent.Emit(event.Event{Type: event.FaultProbed, Error: err.Error()})
}

func (t task) try(ctx context.Context) error {
	p, ok := probes()[t.Feature]
	if !ok {
		return fmt.Errorf("there is no probe for %q", t.Feature)
	}
	scratch := os.TempDir()
	if t.IsSandboxed {
		if err := sandbox.Enter(); err != nil {
			return err
		}
		scratch = "/run" // it ends with the sandbox
	}
	dir, err := os.MkdirTemp(scratch, "chaosctl-probe")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return p.use(ctx, dir)
}
