package container

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/input/textfile"
)

// firstArgument selects becomeFirst. Only a process in the new pid namespace can mount its /proc.
const firstArgument = "--first-process"

// failurePipe is the descriptor on which the first process reports a failure of the host.
const failurePipe = 3

// startFirst starts PID 1 of a container whose files are mounted. It returns once that runs its program, or has failed.
func (p process) startFirst() (*exec.Cmd, error) {
	ours, theirs, err := os.Pipe()
	if err := cmp.Or(err, writeJSON(bundle+"/"+processFile, p)); err != nil {
		return nil, err
	}
	defer ours.Close()
	a := &syscall.SysProcAttr{Setsid: true, Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS}
	if p.HasOneUser && p.User.UID+p.User.GID != 0 { // that user appears under the ids that the image wants
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.UidMappings, a.GidMappings = []syscall.SysProcIDMap{{ContainerID: p.User.UID, Size: 1}}, []syscall.SysProcIDMap{{ContainerID: p.User.GID, Size: 1}}
		a.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_SETPCAP}
	}
	cmd := cluster.Self(programName, firstArgument)
	if p.HasInit {
		cmd = initCommand()
	}
	cmd.ExtraFiles = []*os.File{theirs}
	cmd.SysProcAttr = a
	if err := p.connect(cmd); err != nil {
		return nil, err
	}
	if err := cmp.Or(cmd.Start(), theirs.Close()); err != nil {
		return nil, fmt.Errorf("create its namespaces: %w", err)
	}
	failure, err := io.ReadAll(ours)
	if len(failure) > 0 {
		_ = cmd.Wait() // its status adds nothing
		return nil, errors.New(string(failure))
	}
	return cmd, err
}

// becomeFirst replaces this process by the program of the container. It returns only if it fails.
func becomeFirst() error {
	unix.CloseOnExec(failurePipe)
	err := execProgram()
	if isHostFailure(err) { // startFirst reports it, because this process may have left the files of the sandbox
		_, _ = unix.Write(failurePipe, []byte(err.Error()))
		return exitStatus(1)
	}
	return err
}

func execProgram() error {
	var p process
	if err := readJSON(bundle+"/"+processFile, &p); err != nil {
		return err
	}
	if p.HasInit {
		if err := awaitInit(); err != nil {
			return err
		}
	}
	enterCgroups, err := p.Cgroups.open()
	if err != nil {
		return err
	}
	_ = special("mqueue", "/dev/mqueue", "").attach() // it needs the new IPC namespace, and a kernel may lack it
	if err := cmp.Or(os.NewSyscallError("sethostname", unix.Sethostname([]byte(p.Hostname))), changeRoot(), enterCgroups()); err != nil {
		return err
	}
	path, err := p.assume()
	if err != nil {
		return err
	}
	err = syscall.Exec(path, p.Args, p.Env)
	if cause := textfile.CheckScript(path); cause != nil {
		return serviceError{cause}
	}
	if errors.Is(err, os.ErrNotExist) {
		return serviceError{fmt.Errorf("the image lacks %s or its interpreter: %w", path, err)}
	}
	return serviceError{os.NewSyscallError("exec "+path, err)}
}

// changeRoot leaves no mount of the host, and no way to its kernel settings.
func changeRoot() error {
	if err := cmp.Or(unix.Mount(root, root, "", unix.MS_BIND|unix.MS_REC, ""), special("proc", "/proc", "").attach(), unix.Chdir(root)); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return os.NewSyscallError("pivot_root", err)
	}
	return cmp.Or(unix.Unmount(".", unix.MNT_DETACH), unix.Chdir("/"), protectProc())
}

// protectProc leaves only the folders of processes writable. All other entries share their content, owner and mode with the host's /proc.
func protectProc() error {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return err
	}
	for _, entry := range entries {
		isProcess := strings.Trim(entry.Name(), "0123456789") == ""
		if isProcess || entry.Type() == os.ModeSymlink { // the links lead into the folder of a process
			continue
		}
		path := "/proc/" + entry.Name()
		source := path
		if path == "/proc/kcore" || path == "/proc/keys" { // they show secrets of the host
			source = os.DevNull
		}
		if err := unix.Mount(source, path, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("mount %s: %w", path, err)
		}
		if err := makeReadOnly(path); err != nil {
			return err
		}
	}
	return nil
}
