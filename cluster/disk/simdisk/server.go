package simdisk

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/procs"
)

// FUSEDevice connects the kernel to the process that serves the drives.
const FUSEDevice = "/dev/fuse"

const programName = "serve-disks"

// connectionFD is the first of exec.Cmd.ExtraFiles.
const connectionFD = 3

// Program returns the process that serves drives.
//
// It must never hold a mount of a disk, or wait for one. Otherwise its exit would wait for a write that only it can answer, and
// not even SIGKILL would end it. So it is a process of its own, in a mount namespace without disks.
func Program() cluster.Program {
	return cluster.Program{Name: programName, Main: func(_ context.Context, _ []string, in io.Reader, out io.Writer) error {
		if target, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", connectionFD)); target != FUSEDevice {
			return errors.New("only a campaign can start this command")
		}
		if err := detachDisks(); err != nil {
			return err
		}
		return drive.Serve(connectionFD, in, out)
	}}
}

// detachDisks removes the copies of other disks that came with the new mount namespace.
func detachDisks() error {
	mounts, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		_, isOverlay := nodepath.Below(nodepath.Overlays, m.Mountpoint)
		return !isOverlay && (m.FSType != "ext4" || !strings.Contains(m.VFSOptions, commitInterval)), false
	})
	for _, m := range mounts {
		_ = unix.Unmount(m.Mountpoint, unix.MNT_DETACH) // if it fails, the directory is gone, and the mount with it
	}
	return err
}

// server is a running Program. It is safe for concurrent use.
type server struct {
	root   int // of its file system, which is mounted nowhere
	cmd    *exec.Cmd
	stderr *cluster.Tail
	ended  chan struct{}

	mu  sync.Mutex // guards the streams
	in  *gob.Encoder
	out *gob.Decoder
}

func startServer() (*server, error) {
	fd, err := unix.Open(FUSEDevice, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", FUSEDevice, err)
	}
	connection := os.NewFile(uintptr(fd), FUSEDevice)
	defer connection.Close() // so that the connection ends with the server
	root, err := detachedMount("fuse",
		"fd", strconv.Itoa(fd), "rootmode", "40000", "user_id", "0", "group_id", "0", "max_read", strconv.Itoa(drive.MaxRequest))
	if err != nil {
		return nil, fmt.Errorf("mount FUSE: %w", err)
	}
	s := &server{root: root, cmd: cluster.Self(programName), stderr: cluster.NewTail(5), ended: make(chan struct{})}
	s.cmd.Dir, s.cmd.ExtraFiles, s.cmd.Stderr = "/", []*os.File{connection}, s.stderr
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS}
	if err := s.start(); err != nil {
		return nil, errors.Join(fmt.Errorf("start the server of the disks: %w", err), unix.Close(root))
	}
	return s, nil
}

func (s *server) start() error {
	in, err := s.cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := s.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	s.in, s.out = gob.NewEncoder(in), gob.NewDecoder(out)
	return procs.StartTied(s.cmd, s.ended) // its end frees the threads of a killed process that wait for a disk
}

func (s *server) call(request drive.Request) (response drive.Response, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err = s.in.Encode(request); err == nil {
		err = s.out.Decode(&response)
	}
	switch {
	case err != nil:
		return response, fmt.Errorf("the server of the disks has ended: %w %s", err, strings.Join(s.stderr.Lines(), " | "))
	case response.Error != "":
		return response, errors.New(response.Error)
	}
	return response, nil
}

// open returns the descriptor of a drive's file. It is no os.File, because Go would ask the server whether it can be polled.
func (s *server) open(id uint64) (int, error) {
	fd, err := unix.Openat(s.root, strconv.FormatUint(id, 10), unix.O_RDWR|unix.O_CLOEXEC, 0)
	return fd, os.NewSyscallError("open the file of a drive", err)
}

func (s *server) close() {
	_ = s.cmd.Process.Kill() // it may have ended
	<-s.ended
	_ = unix.Close(s.root)
}
