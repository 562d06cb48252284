package supervisor

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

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
