package agent

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/google/renameio/v2"

	"chaosctl/cluster"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/procs"
)

// The image of the agent may be older than the caller, so these programs must keep their names and arguments.
const (
	// PodProgram is the first process of an agent's pod. That must be privileged, and share the processes and the network of its machine.
	PodProgram   = "agent-pod"
	enterProgram = "agent-enter"
)

const (
	podPatience = 30 * time.Second // until the agent must have started
	podInterval = 100 * time.Millisecond
	// execGrace is how long a command such as kubectl exec may take to pass on the end of its input.
	execGrace = 2 * time.Second
)

// InPod starts an agent in a pod that runs PodProgram. The function returns a command that runs the chaosctl of that pod.
func InPod(ctx context.Context, machine string, o Options, command func(args ...string) *exec.Cmd) (*Agent, error) {
	self, err := filetree.DescribeFile("/proc/self/exe")
	if err := cmp.Or(err, o.Check()); err != nil {
		return nil, err
	}
	b, stderr := bootstrap{self: self, settings: o.settings()}, cluster.NewTail(3)
	cmd := command(enterProgram, b.settings.Dir, self.Hash, fmt.Sprint(self.Size))
	cmd.Stderr, cmd.WaitDelay = stderr, execGrace
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := cmp.Or(inErr, outErr, cmd.Start()); err != nil {
		return nil, err
	}
	release := sync.OnceFunc(func() {
		_, _ = in.Close(), out.Close()
		defer time.AfterFunc(execGrace, func() { _ = cmd.Process.Kill() }).Stop()
		_ = cmd.Wait()
	})
	b.stalled = time.AfterFunc(stallTimeout, release)
	keep, lines := context.AfterFunc(ctx, release), bufio.NewReader(out)
	err = b.converse(lines, in, "")
	if !b.stalled.Stop() {
		err = fmt.Errorf("it has stalled for %v", stallTimeout)
	}
	if keep(); err != nil {
		release()
		if errors.Is(err, io.EOF) {
			err = errors.New(strings.Join(stderr.Lines(), " "))
		}
		return nil, fmt.Errorf("start the agent: %w", err)
	}
	b.settings.healCommand = "chaosctl heal --system FILE"
	return begin(ctx, machine, stream{in: in, out: lines, release: release}, b.settings)
}

// enter turns into the agent, with the files of the machine: its iptables suits its kernel, and journals outlive the pod.
func enter(_ context.Context, args []string, in io.Reader, out io.Writer) error {
	if len(args) != 3 {
		return errors.New("give a folder, and the hash and the size of chaosctl")
	}
	fmt.Fprintln(out, marker+"host", runtime.GOOS, runtime.GOARCH)
	if _, err := io.CopyN(io.Discard, in, 1); err != nil {
		return err
	}
	if err := cmp.Or(syscall.Chroot("/proc/1/root"), os.Chdir("/")); err != nil {
		return fmt.Errorf("enter the machine, which needs a privileged pod with hostPID: %w", err)
	}
	dir, hash, path := args[0], args[1], "/proc/self/exe"
	if !hasHash(path, hash) {
		path = programPath(dir, hash, "chaosctl")
		if err := cmp.Or(os.MkdirAll(dir, 0o755), checkOwner(dir)); err != nil {
			return err
		}
		if !hasHash(path, hash) {
			fmt.Fprintln(out, marker+"send")
			if err := receiveProgram(in, path, args[2]); err != nil {
				return err
			}
		}
	}
	return fmt.Errorf("run %s: %w; choose another folder with --host-dir", path, syscall.Exec(path, []string{"chaosctl", agentProgram}, os.Environ()))
}

func hasHash(path, hash string) bool {
	file, err := filetree.DescribeFile(path)
	return err == nil && file.Hash == hash
}

func receiveProgram(in io.Reader, path, size string) error {
	length, err := strconv.ParseInt(size, 10, 64)
	if err := cmp.Or(err, os.MkdirAll(filepath.Dir(path), 0o755)); err != nil {
		return err
	}
	file, err := renameio.NewPendingFile(path, renameio.WithPermissions(0o755), renameio.WithTempDir(filepath.Dir(path)))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // the first error matters
	if _, err := io.CopyN(file, in, length); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// keepPod lives as long as the agent or its guardian, because its end kills both. If the pod is deleted, it has them heal first.
func keepPod(ctx context.Context, _ []string, _ io.Reader, _ io.Writer) error {
	if mountsOf(os.Getpid()) == mountsOf(1) {
		return errors.New("it runs only in a pod with hostPID")
	}
	var others []ProcessID
	deadline, deleted := time.Now().Add(podPatience), ctx.Done()
	for ticks := time.Tick(podInterval); len(others) > 0 || time.Now().Before(deadline); {
		select {
		case <-ticks:
		case <-deleted:
			deadline, deleted = time.Time{}, nil
			for _, id := range podProcesses() {
				_ = id.Signal(syscall.SIGTERM) // it may have ended
			}
		}
		if !slices.ContainsFunc(others, ProcessID.Lives) {
			others = podProcesses()
		}
		if len(others) > 0 {
			deadline = time.Now().Add(3 * podInterval) // one look may miss a process that replaces another
		}
	}
	return nil
}

func mountsOf(pid int) string {
	target, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", pid)) // it may have ended
	return target
}

// podProcesses returns the agent and the guardian in the container of this process.
func podProcesses() (ids []ProcessID) {
	own := mountsOf(os.Getpid())
	pids, _ := procs.Matching(func(pid int) bool { return mountsOf(pid) == own }) // then it finds none
	for _, p := range procs.Inspect(procs.Trees(pids)) {
		if len(p.Args) > 1 && slices.Contains([]string{enterProgram, agentProgram, guardianProgram}, p.Args[1]) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
