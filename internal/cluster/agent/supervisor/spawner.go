package supervisor

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

// spawner starts processes on a thread of its own. They inherit its namespaces, and get their death signal when it ends.
type spawner struct {
	jobs chan func()
	quit chan struct{}
}

func newSpawner(setUp func()) *spawner {
	s := &spawner{make(chan func()), make(chan struct{})}
	go func() {
		runtime.LockOSThread() // and never unlock it, so that the thread ends with its namespaces
		for job := setUp; ; {
			job()
			select {
			case job = <-s.jobs:
			case <-s.quit:
				return
			}
		}
	}()
	return s
}

func (s *spawner) do(job func() error) error {
	result := make(chan error)
	select {
	case s.jobs <- func() { result <- job() }:
		return <-result
	case <-s.quit:
		return cluster.ErrClosed
	}
}

func (s *spawner) close() { close(s.quit) }

const hostsFile = "/etc/hosts"

// nameNodes gives the calling thread the host name of its node, and an /etc/hosts with all nodes, as in a sandbox. The host keeps its
// own. One that allows no namespaces, such as a container, still runs every service that uses addresses.
func nameNodes(o Options) {
	var table strings.Builder
	for i, address := range o.Addresses {
		fmt.Fprintf(&table, "%v node%d\n", address, i)
	}
	original, _ := os.ReadFile(hostsFile) // without it, the mount fails
	path := o.Dir + ".hosts"
	defer os.Remove(path)
	if os.WriteFile(path, append([]byte(table.String()), original...), 0o644) == nil && //nolint:gosec // servers may drop root
		unix.Unshare(unix.CLONE_NEWNS|unix.CLONE_NEWUTS) == nil && unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "") == nil &&
		unix.Mount(path, hostsFile, "", unix.MS_BIND, "") == nil {
		_ = unix.Sethostname(fmt.Append(nil, "node", o.Index)) // it needs the same right
	}
}
