package confine

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/procs"
)

// owner says whose socket is at an address.
type owner int

const (
	nobody owner = iota
	ownRun
	outsider
)

// ownSockets has those to which a command has given an address. The filter shows each call that can do so.
//
// It lasts for all runs, because the next run may find the socket of a daemon that a fault has killed.
type ownSockets struct {
	inodes map[string]bool
	paths  map[string]bool

	isOwnProcess func(pid int) bool // as in Reach
}

func (o ownSockets) addDescriptor(thread, descriptor int) {
	target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", thread, descriptor)) // the call reports a closed one
	if inode, isSocket := strings.CutPrefix(target, "socket:["); isSocket {
		o.inodes[strings.TrimSuffix(inode, "]")] = true
	}
}

// ownerOfFile takes an existing file. Its socket may have been bound to another name, and then renamed.
func (o ownSockets) ownerOfFile(file filecall.Target) owner {
	if o.paths[file.Path] || o.hasAny(socketsAtFile(&file.Stat)) {
		return ownRun
	}
	return outsider
}

// ownerOfName takes the name of an abstract socket. The table also lists the connections to that under its name.
func (o ownSockets) ownerOfName(name string) owner {
	const inode, path = 6, 7
	var inodes []string
	table, _ := procs.ReadFile("/proc/thread-self/net/unix") // without it, the call is refused
	for line := range strings.Lines(table) {
		if row := strings.Fields(line); len(row) > path && strings.TrimRight(strings.Join(row[path:], " "), "@") == name {
			inodes = append(inodes, row[inode])
		}
	}
	switch {
	case len(inodes) == 0:
		return nobody
	case o.hasAny(inodes):
		return ownRun
	}
	return outsider
}

// ownerOfPort takes an address of this host. As in the kernel, a socket with that very address wins against one with a wildcard.
func (o ownSockets) ownerOfPort(to netip.AddrPort, isUDP bool) owner {
	list := procs.TCPListeners
	if isUDP {
		list = procs.Listeners
	}
	var exact, wildcards []procs.Listener
	for _, l := range list() {
		switch host := l.Address.Addr(); {
		case l.UDP != isUDP, l.Address.Port() != to.Port():
		case host == to.Addr():
			exact = append(exact, l)
		case host.IsUnspecified() && (host.Is6() || to.Addr().Is4()):
			wildcards = append(wildcards, l)
		}
	}
	if len(exact) == 0 {
		exact = wildcards
	}
	isUnknown := func(l procs.Listener) bool { return !o.inodes[l.Inode()] }
	if o.isOwnProcess != nil && slices.ContainsFunc(exact, isUnknown) {
		for l := range procs.Holders(exact, o.isOwnProcess) {
			o.inodes[l.Inode()] = true
		}
	}
	switch {
	case len(exact) == 0:
		return nobody
	case slices.ContainsFunc(exact, isUnknown):
		return outsider
	}
	return ownRun
}

func (o ownSockets) hasAny(inodes []string) bool {
	return slices.ContainsFunc(inodes, func(inode string) bool { return o.inodes[inode] })
}

// socketsAtFile returns the inodes of the sockets that are bound to a file. It finds none if the kernel lacks unix_diag.
func socketsAtFile(file *unix.Stat_t) (inodes []string) {
	// From unix_diag_req, unix_diag_msg and unix_diag_vfs in sock_diag(7).
	const (
		queryStates = 4
		queryShow   = 12
		querySize   = 24
		showsFile   = 2
		answerInode = 4
		answerFile  = 20
		answerSize  = 28
		minorBits   = 20
	)
	order := binary.NativeEndian
	query := make([]byte, querySize)
	query[0] = unix.AF_UNIX
	order.PutUint32(query[queryStates:], ^uint32(0))
	order.PutUint32(query[queryShow:], showsFile)
	request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
	request.AddRawData(query)
	answers, _ := request.Execute(unix.NETLINK_SOCK_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	wanted := order.AppendUint32(order.AppendUint32(nil, uint32(file.Ino)), unix.Major(file.Dev)<<minorBits|unix.Minor(file.Dev))
	for _, answer := range answers {
		if len(answer) >= answerSize && slices.Equal(answer[answerFile:answerSize], wanted) {
			inodes = append(inodes, strconv.FormatUint(uint64(order.Uint32(answer[answerInode:])), 10))
		}
	}
	return inodes
}
