// Package subid gives the containers of an ordinary user several users, through the subordinate ids in /etc/subuid and /etc/subgid.
//
// The user cannot empty a folder that belongs to such an id. So folders have those owners only while a sandbox runs: see Loan.
package subid

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// Variable turns subordinate ids off if it is "none". In a sandbox, it has the Mapping.
const Variable = "CHAOSCTL_SUBORDINATE_IDS"

// Mapping makes the user root of a user namespace, and the subordinate ids its other users. The zero value has none.
type Mapping struct{ users, groups idRange }

type idRange struct{ first, count uint32 }

const mappingFormat = "u%d+%d-g%d+%d"

// String is a valid file name.
func (m Mapping) String() string {
	return fmt.Sprintf(mappingFormat, m.users.first, m.users.count, m.groups.first, m.groups.count)
}

// IsZero reports whether there are no subordinate ids.
func (m Mapping) IsZero() bool { return m == Mapping{} }

// Find returns the mapping for sandboxes with containers. Root needs none. An error says how the user can get one.
func Find() (m Mapping, _ error) {
	setting := os.Getenv(Variable)
	if os.Geteuid() == 0 {
		_, _ = fmt.Sscanf(setting, mappingFormat, &m.users.first, &m.users.count, &m.groups.first, &m.groups.count) // only in a sandbox
		return m, nil
	}
	if setting == "none" {
		return Mapping{}, errors.New("unset " + Variable)
	}
	m = Mapping{ownRange("/etc/subuid"), ownRange("/etc/subgid")}
	if m.users.count == 0 || m.groups.count == 0 {
		return Mapping{}, errors.New("install the package uidmap, and give your user a range in /etc/subuid and /etc/subgid")
	}
	if err := m.run("true"); err != nil {
		return Mapping{}, fmt.Errorf("install or repair the package uidmap: %w", err)
	}
	return m, nil
}

// IsHostUser reports whether an id is the one that root of this user namespace has on the host.
func IsHostUser(id int) bool {
	text, _ := os.ReadFile("/proc/self/uid_map") // without it, there are no user namespaces
	fields := strings.Fields(string(text))
	return len(fields) > 1 && fields[0] == "0" && fields[1] == strconv.Itoa(id)
}

// ownRange returns the largest range that a file in the format of subuid(5) gives to the user.
func ownRange(path string) (largest idRange) {
	id := strconv.Itoa(os.Geteuid())
	name := id
	if account, err := user.LookupId(id); err == nil {
		name = account.Username
	}
	text, _ := os.ReadFile(path) // a host need not have it
	for line := range strings.Lines(string(text)) {
		owner, numbers, _ := strings.Cut(line, ":")
		var r idRange
		_, err := fmt.Sscanf(numbers, "%d:%d", &r.first, &r.count)
		if err == nil && (owner == id || owner == name) && r.count > largest.count {
			largest = r
		}
	}
	return largest
}

// Prepare makes a command start in a user namespace without ids. It must wait for its input until Apply has returned.
func (m Mapping) Prepare(cmd *exec.Cmd) {
	if m.IsZero() {
		return
	}
	cmd.Env = append(cmd.Environ(), Variable+"="+m.String())
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
	// The program starts before its user is root, so it keeps only ambient capabilities.
	for capability := uintptr(0); unix.Prctl(unix.PR_CAPBSET_READ, capability, 0, 0, 0) == nil; capability++ {
		cmd.SysProcAttr.AmbientCaps = append(cmd.SysProcAttr.AmbientCaps, capability)
	}
}

// Apply gives the ids to the process of a prepared command.
func (m Mapping) Apply(pid int) error {
	if m.IsZero() {
		return nil
	}
	return cmp.Or(m.users.apply("newuidmap", pid, os.Geteuid()), m.groups.apply("newgidmap", pid, os.Getegid()))
}

func (r idRange) apply(program string, pid, own int) error {
	args := strings.Fields(fmt.Sprintf("%d 0 %d 1 1 %d %d", pid, own, r.first, r.count))
	output, err := exec.Command(program, args...).CombinedOutput()
	if err != nil && len(output) > 0 {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(output))
	}
	return err
}

// run runs a command as root of a user namespace with the mapping.
func (m Mapping) run(args ...string) error {
	cmd := exec.Command("/bin/sh", append([]string{"-c", `echo; read -r _; exec "$@"`, "sh"}, args...)...)
	m.Prepare(cmd)
	gate, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	started, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	// A shell whose ids change while it starts takes itself for a setuid program, and changes its user.
	_, _ = started.Read(make([]byte, 1)) // Wait reports an early end
	return cmp.Or(m.Apply(cmd.Process.Pid), gate.Close(), cmd.Wait())
}

// RemoveAll is os.RemoveAll for a folder whose Loan may not have ended, as after a crash of the host.
func RemoveAll(dir string) error {
	err := filetree.Remove(dir)
	if !errors.Is(err, os.ErrPermission) {
		return err
	}
	if m, _ := Find(); !m.IsZero() {
		_ = m.run("rm", "-rf", "--", dir) // the next error names the file
	}
	return os.RemoveAll(dir)
}
