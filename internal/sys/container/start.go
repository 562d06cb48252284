package container

import (
	"cmp"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/filetree"
	"chaosctl/internal/sys/lifecycle"
	"chaosctl/internal/sys/procs"
)

const (
	containerID = "node"
	processFile = "process.json"
	// bundle is a tmpfs that only one start sees.
	bundle = "/run/containers/bundle"
	root   = bundle + "/" + RootFolder
)

// start replaces this process by crun. It returns only if it fails.
func (t Task) start() error {
	var image struct{ Config imageConfig }
	if err := readJSON(filepath.Join(t.Image, ConfigFile), &image); err != nil {
		return err
	}
	if err := t.applyImage(image.Config); err != nil {
		return err
	}
	unix.Umask(0o022)
	if err := cmp.Or(os.MkdirAll(bundle, 0o755), unix.Unshare(unix.CLONE_NEWNS)); err != nil {
		return err
	}
	if err := unix.Mount("tmpfs", bundle, "tmpfs", 0, "mode=755"); err != nil {
		return os.NewSyscallError("mount", err)
	}
	config, err := t.prepare()
	if err == nil {
		err = writeJSON(bundle+"/config.json", config)
	}
	if err != nil {
		return err
	}
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", []byte("0"), 0) // of the node's network, as in Docker
	run := []string{"run", "--no-new-keyring", "--bundle", bundle}
	if t.Mode != Node {
		return execRuntime(bundle+"/crun", run...)
	}
	signal, err := parseSignal(t.StopSignal)
	err = cmp.Or(err, os.RemoveAll(t.state("")), os.Mkdir(t.state(""), 0o700), writeJSON(t.state(lifecycle.StopSignalFile), signal),
		writeJSON(t.state(healthFile), t.Health), writeJSON(t.state(processFile), config.Process))
	if err != nil {
		return err
	}
	return execRuntime(t.state("crun"), append(run, "--detach", "--pid-file", t.state(lifecycle.StartedFile))...)
}

func execRuntime(state string, args ...string) error {
	path, err := FindRuntime()
	if err != nil {
		return err
	}
	args = slices.Concat([]string{"crun", "--cgroup-manager=disabled", "--root", state}, args, []string{containerID})
	return os.NewSyscallError("exec "+path, syscall.Exec(path, args, []string{"HOME=/"}))
}

// prepare mounts the files of the container, and returns its configuration.
func (t Task) prepare() (*specs.Spec, error) {
	d, err := openDisk(t.Disk)
	if err != nil {
		return nil, err
	}
	if err := d.overlay(filepath.Join(t.Image, RootFolder), "layer", root); err != nil {
		return nil, err
	}
	isFirstStart := d.isNew
	process, err := t.process()
	if err != nil {
		return nil, err
	}
	mounts, err := t.mounts(d)
	if err != nil {
		return nil, err
	}
	linux := &specs.Linux{
		Namespaces:    []specs.LinuxNamespace{{Type: specs.PIDNamespace}, {Type: specs.MountNamespace}, {Type: specs.IPCNamespace}, {Type: specs.UTSNamespace}},
		ReadonlyPaths: []string{"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"},
		MaskedPaths:   []string{"/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/scsi", "/sys/firmware"},
	}
	switch user := &process.User; {
	case procs.HasOneUser(): // it appears under the ids that the image wants
		if user.AdditionalGids = nil; user.UID+user.GID != 0 {
			linux.Namespaces = append(linux.Namespaces, specs.LinuxNamespace{Type: specs.UserNamespace})
			linux.UIDMappings = []specs.LinuxIDMapping{{ContainerID: user.UID, Size: 1}}
			linux.GIDMappings = []specs.LinuxIDMapping{{ContainerID: user.GID, Size: 1}}
		}
	case user.UID != 0:
		err = filetree.GiveAway(OwnDir(t.Disk), &syscall.Credential{Uid: user.UID, Gid: user.GID})
	case isFirstStart: // the entry point may drop root
		err = openToAll(OwnDir(t.Disk))
	}
	return &specs.Spec{
		Version: "1.0.0", Root: &specs.Root{Path: root, Readonly: t.ReadOnly}, Hostname: t.Hostname, Process: process, Mounts: mounts, Linux: linux,
	}, cmp.Or(err, d.syncNew())
}

func openToAll(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir():
			err = os.Chmod(path, 0o777)
		case entry.Type().IsRegular():
			err = os.Chmod(path, 0o644)
		}
		return err
	})
}

func (t Task) process() (*specs.Process, error) {
	user, home, err := t.findUser(root)
	if err != nil {
		return nil, err
	}
	p := &specs.Process{
		Args: t.Args, Env: lastValues(append([]string{"HOME=" + home}, t.Env...)), Cwd: t.WorkingDir, User: user,
		Capabilities: &specs.LinuxCapabilities{},
	}
	c := p.Capabilities
	for number, name := range capabilities() {
		if isAvailable(number) {
			c.Bounding = append(c.Bounding, "CAP_"+name)
		}
	}
	c.Effective, c.Permitted = c.Bounding, c.Bounding // other users than root lose them with exec
	for _, u := range t.Ulimits {
		limit, err := u.granted()
		if err != nil {
			return nil, err
		}
		p.Rlimits = append(p.Rlimits, limit)
	}
	return p, nil
}

// capabilities returns those of Docker without MKNOD, because no cgroup keeps a container from the devices of the host.
func capabilities() map[uintptr]string {
	return map[uintptr]string{
		unix.CAP_CHOWN: "CHOWN", unix.CAP_DAC_OVERRIDE: "DAC_OVERRIDE", unix.CAP_FSETID: "FSETID", unix.CAP_FOWNER: "FOWNER",
		unix.CAP_NET_RAW: "NET_RAW", unix.CAP_SETGID: "SETGID", unix.CAP_SETUID: "SETUID", unix.CAP_SETFCAP: "SETFCAP", unix.CAP_SETPCAP: "SETPCAP",
		unix.CAP_NET_BIND_SERVICE: "NET_BIND_SERVICE", unix.CAP_SYS_CHROOT: "SYS_CHROOT", unix.CAP_KILL: "KILL", unix.CAP_AUDIT_WRITE: "AUDIT_WRITE",
	}
}

func isAvailable(capability uintptr) bool {
	isSet, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, capability, 0, 0, 0)
	return isSet == 1
}

// granted lowers a limit to the hard one of this process, if that cannot be raised.
func (u Ulimit) granted() (specs.POSIXRlimit, error) {
	const byNumber = "cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime"
	limit := specs.POSIXRlimit{Type: "RLIMIT_" + strings.ToUpper(u.Name), Hard: uint64(u.Hard)}
	resource := slices.Index(strings.Fields(byNumber), u.Name)
	var own unix.Rlimit
	if unix.Getrlimit(resource, &own) != nil {
		return limit, fmt.Errorf("the ulimit %q is unknown: use one of %s", u.Name, byNumber)
	}
	if limit.Hard > own.Max && unix.Setrlimit(resource, &unix.Rlimit{Cur: own.Cur, Max: limit.Hard}) != nil {
		limit.Hard = own.Max
	}
	limit.Soft = min(uint64(u.Soft), limit.Hard)
	return limit, nil
}

// nameFiles returns the files in /etc with which the container finds itself and other nodes.
func (t Task) nameFiles() map[string]string {
	hosts, _ := os.ReadFile("/etc/hosts") // a host need not have them
	resolver, _ := os.ReadFile("/etc/resolv.conf")
	lines := append([]string{strings.TrimSpace(string(hosts))}, t.Hosts...)
	addresses, _ := net.InterfaceAddrs()
	for _, address := range addresses {
		if own, ok := address.(*net.IPNet); ok && own.IP.IsGlobalUnicast() {
			lines = slices.Insert(lines, 0, own.IP.String()+" "+t.Hostname)
		}
	}
	return map[string]string{"hosts": strings.Join(lines, "\n") + "\n", "resolv.conf": string(resolver), "hostname": t.Hostname + "\n"}
}
