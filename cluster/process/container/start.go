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

	"golang.org/x/sys/unix"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/procs"
)

const (
	processFile = "process.json"
	// bundle is a tmpfs that only one start sees.
	bundle = stateFolder + "/bundle"
	root   = bundle + "/" + RootFolder
)

// start starts a container. Unless that is a Node, it waits and returns its exitStatus.
func (t Task) start() error {
	var image struct{ Config imageConfig }
	if err := readJSON(filepath.Join(t.Image, ConfigFile), &image); err != nil {
		return err
	}
	if err := t.applyImage(image.Config); err != nil {
		return serviceError{err}
	}
	unix.Umask(0o022)
	if err := cmp.Or(os.MkdirAll(bundle, 0o755), unix.Unshare(unix.CLONE_NEWNS), makePrivate("/")); err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	if err := unix.Mount("tmpfs", bundle, "tmpfs", 0, "mode=755"); err != nil {
		return os.NewSyscallError("mount", err)
	}
	p, err := t.prepare()
	if err != nil {
		return classifyFileError(err)
	}
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", []byte("0"), 0) // of the node's network, as in Docker
	memory := t.Cgroups[cgroup.Memory].WatchLimit()
	first, err := p.startFirst()
	if err != nil {
		return err
	}
	if t.Mode != Node {
		return follow(first)
	}
	return t.handOver(p, first.Process.Pid, memory)
}

// handOver describes a running container to the sandbox, and to commands that enter it.
func (t Task) handOver(p process, pid int, memory cgroup.LimitWatch) error {
	signal, err := parseSignal(t.StopSignal)
	files := map[string]any{
		lifecycle.StartedFile: pid, lifecycle.StopSignalFile: signal, lifecycle.MemoryFile: memory, healthFile: t.Health, processFile: p,
	}
	if p.HasInit {
		files[lifecycle.InitFile] = pid
	}
	err = cmp.Or(err, makeDirs(t.state("")))
	for name, value := range files {
		err = cmp.Or(err, writeJSON(t.state(name), value))
	}
	return err
}

// prepare mounts the files of the container, and returns its first process.
func (t Task) prepare() (p process, _ error) {
	d, err := openDisk(t.Disk)
	if err == nil {
		err = cmp.Or(os.RemoveAll(filepath.Join(d.dir, nodepath.Scratch)), t.resetLayer(d.path("layer")))
	}
	if err != nil {
		return p, err
	}
	if err := d.overlay(filepath.Join(t.Image, RootFolder), "layer", root); err != nil {
		return p, err
	}
	addDockerFiles()
	isFirstStart := d.isNew
	mounts, err := t.mounts(d)
	if err == nil {
		err = t.attachAll(mounts)
	}
	var trusting []string
	if err == nil {
		trusting, err = t.trustVariables()
	}
	user, home, unknown := t.findUser(root)
	p = process{
		Args: t.Args, Env: lastValues(slices.Concat([]string{"HOME=" + home}, t.Env, trusting)), Dir: t.WorkingDir, Hostname: t.Hostname,
		User: user, HasOneUser: procs.HasOneUser(), Ulimits: t.Ulimits,
		DroppedCapabilities: t.DroppedCapabilities, NoNewPrivileges: t.NoNewPrivileges, Cgroups: t.Cgroups,
	}
	if t.Mode == Node { // a step has its own streams
		p.HasInit = t.Init
		p.HasOpenInput = t.OpenInput
		p.HasTerminal = t.Terminal
	}
	switch {
	case err == nil && unknown != nil:
		err = serviceError{unknown}
	case err != nil || p.HasOneUser:
	case user.UID != 0:
		restoreBindOwner(d, t.Mounts, user)
		err = filetree.GiveAway(OwnDir(t.Disk), &syscall.Credential{Uid: uint32(user.UID), Gid: uint32(user.GID)})
	case isFirstStart: // the entry point may drop root
		err = openToAll(OwnDir(t.Disk))
	}
	return p, cmp.Or(err, d.syncNew())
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

// nameFiles returns the files in /etc with which the container finds itself and other nodes.
func (t Task) nameFiles() map[string]string {
	hosts, _ := os.ReadFile("/etc/hosts") // a host need not have them
	resolver, _ := os.ReadFile("/etc/resolv.conf")
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(string(hosts)), "\n"), func(line string) bool {
		address, names, _ := strings.Cut(line+" ", " ")
		return net.ParseIP(address).IsLoopback() && !strings.HasPrefix(names, "localhost ") // the host's "127.0.0.1 db" would hide a service
	})
	lines = append(lines, t.Hosts...)
	names := t.Hostname
	if t.Domain != "" {
		names += "." + t.Domain + " " + t.Hostname
	}
	addresses, _ := net.InterfaceAddrs()
	for _, address := range addresses {
		if own, ok := address.(*net.IPNet); ok && own.IP.IsGlobalUnicast() {
			lines = slices.Insert(lines, 0, own.IP.String()+" "+names)
		}
	}
	return map[string]string{"hosts": strings.Join(lines, "\n") + "\n", "resolv.conf": string(resolver), "hostname": t.Hostname + "\n"}
}
