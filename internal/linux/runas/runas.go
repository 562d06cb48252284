// Package runas lets a command run as another user, also where that user cannot reach its folders.
package runas

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"chaosctl/internal/files/filetree"
)

// Folders are those that a command uses.
type Folders struct {
	Data     string   // it becomes the property of the command
	Needed   []string // the command cannot start without them
	Optional []string // the command may use them
}

// User returns the attributes of a command that really runs as a user. If this process is not root, or a folder is closed to
// others, it returns an Imitation.
func User(ids *syscall.Credential, f Folders) (*syscall.SysProcAttr, error) {
	needed, optional := f.closed()
	if os.Geteuid() == 0 && len(needed)+len(optional) == 0 && filetree.GiveAway(f.Data, ids) == nil {
		return &syscall.SysProcAttr{Credential: ids}, nil
	}
	return Imitation(ids, f)
}

// WithoutNamespace lets a command of root run as a user, on a host that forbids namespaces. Below a closed folder, it keeps root's access to
// files. That needs setpriv, because Go changes to the folder of a command before the command has that access.
func WithoutNamespace(cmd *exec.Cmd, ids *syscall.Credential, f Folders) error {
	if len(cmd.Args) == 0 {
		return errors.New("the command is blank")
	}
	if err := filetree.GiveAway(f.Data, ids); err != nil {
		return fmt.Errorf("this process cannot give files to another user (%w)", err)
	}
	if needed, _ := f.closed(); len(needed) == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: ids}
		return nil
	}
	setpriv, err := exec.LookPath("setpriv")
	if err != nil {
		return fmt.Errorf("another user needs setpriv to reach %s (%w)", f.Data, err)
	}
	cmd.Args = append([]string{
		setpriv, fmt.Sprint("--reuid=", ids.Uid), fmt.Sprint("--regid=", ids.Gid), "--clear-groups", "--pdeathsig=keep",
		"--inh-caps=+dac_override", "--ambient-caps=+dac_override", cmd.Path,
	}, cmd.Args[1:]...)
	cmd.Path = setpriv
	return nil
}

// Imitation returns the attributes of a command in a user namespace. There it has the ids of a user, but the files and rights of the
// user who runs chaosctl. Root has no special rights there, so below a private home the command gets those of its owner instead.
func Imitation(ids *syscall.Credential, f Folders) (*syscall.SysProcAttr, error) {
	self := identity{uid: uint32(os.Geteuid()), gid: uint32(os.Getegid())}
	if self.uid != 0 {
		return mapping(ids, self), nil
	}
	host, err := f.choose(self)
	if err != nil {
		return nil, err
	}
	a := mapping(ids, host)
	if host == self {
		return a, nil
	}
	a.Credential = &syscall.Credential{Uid: ids.Uid, Gid: ids.Gid}
	a.GidMappingsEnableSetgroups = true // to drop the groups of root
	return a, filetree.GiveAway(f.Data, &syscall.Credential{Uid: host.uid, Gid: host.gid})
}

// HostUID returns the id that a command with a Credential has outside its user namespace.
func HostUID(a *syscall.SysProcAttr) int {
	uid := int(a.Credential.Uid)
	for _, m := range a.UidMappings {
		if offset := uid - m.ContainerID; offset >= 0 && offset < m.Size {
			return m.HostID + offset
		}
	}
	return uid
}

func mapping(ids *syscall.Credential, host identity) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: int(ids.Uid), HostID: int(host.uid), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: int(ids.Gid), HostID: int(host.gid), Size: 1}},
	}
}

// choose returns an identity that can enter all folders, or else the needed ones. It prefers that of this process.
func (f Folders) choose(self identity) (identity, error) {
	needed, optional := f.closed()
	needed = slices.DeleteFunc(needed, closedFolder.hasUnknownOwner)
	optional = slices.DeleteFunc(optional, closedFolder.hasUnknownOwner)
	for _, folders := range [][]closedFolder{slices.Concat(needed, optional), needed} {
		candidates := []identity{self}
		for _, folder := range folders {
			candidates = append(candidates, folder.owner, identity{uid: self.uid, gid: folder.owner.gid})
		}
		for _, candidate := range candidates {
			if !slices.ContainsFunc(folders, candidate.isBlockedBy) {
				return candidate, nil
			}
		}
	}
	blocking := needed[slices.IndexFunc(needed, self.isBlockedBy)]
	return self, fmt.Errorf("no single user can reach both the programs and the data, because the folder %q is closed: "+
		"open it with chmod o+x, or move the programs or --out", blocking.path)
}
