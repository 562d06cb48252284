package durable_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/process/child"
	"chaosctl/faults/fault"
)

// scriptEnv makes the test binary a node. It contains the steps of each thread, as JSON.
const scriptEnv = "DURABLE_TEST_SCRIPT"

func TestMain(m *testing.M) {
	programs := []cluster.Program{fault.FilterProgram(), simdisk.Program()}
	if status, isChild := child.Dispatch(programs, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		syscall.Exit(status) // with the race detector, os.Exit takes a second
	}
	if script := os.Getenv(scriptEnv); script != "" {
		runScript(script)
		syscall.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func runScript(script string) {
	var threads [][]string
	if err := json.Unmarshal([]byte(script), &threads); err != nil {
		panic(err)
	}
	var running sync.WaitGroup
	for _, steps := range threads {
		running.Go(func() {
			runtime.LockOSThread()
			for _, step := range steps {
				mayFail := strings.HasSuffix(step, "?")
				if err := runStep(strings.Fields(strings.TrimSuffix(step, "?"))); err != nil && !mayFail {
					panic(fmt.Sprint(step, ": ", err))
				}
			}
		})
	}
	running.Wait()
}

// dataOf turns "ab" into these bytes, and "3*a" into "aaa".
func dataOf(text string) []byte {
	if count, letter, isRepeated := strings.Cut(text, "*"); isRepeated {
		return bytes.Repeat([]byte(letter), int(numberOf(count)))
	}
	return []byte(text)
}

func numberOf(text string) int64 {
	number, _ := strconv.ParseInt(text, 10, 64)
	return number
}

func withFile(path string, flags int, do func(fd int) error) error {
	fd, err := unix.Open(path, flags, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(do(fd), unix.Close(fd))
}

func runStep(words []string) error {
	words = append(words, "", "", "", "")
	verb, path := words[0], words[1]
	write := func(flags int) error {
		return withFile(path, unix.O_WRONLY|unix.O_CREAT|flags, func(fd int) error {
			_, err := unix.Write(fd, dataOf(words[2]))
			return err
		})
	}
	writeAt := func(flags int) error {
		return withFile(path, unix.O_WRONLY|flags, func(fd int) error {
			_, err := unix.Pwrite(fd, dataOf(words[3]), numberOf(words[2]))
			return err
		})
	}
	switch verb {
	case "append":
		return write(unix.O_APPEND)
	case "rewrite":
		return write(unix.O_TRUNC)
	case "write":
		return writeAt(0)
	case "dsync":
		return writeAt(unix.O_DSYNC)
	case "store", "msync":
		return withFile(path, unix.O_RDWR, func(fd int) error { return store(fd, numberOf(words[2]), dataOf(words[3]), verb == "msync") })
	case "unprotect": // OFFSET DATA
		return withFile(path, unix.O_RDWR, func(fd int) error { return storeAfterUnprotect(fd, numberOf(words[2]), dataOf(words[3])) })
	case "orphan": // DATA: it writes through a descriptor whose name is gone
		return withFile(path, unix.O_WRONLY|unix.O_APPEND, func(fd int) error {
			err := errors.Join(unix.Unlink(path), runStep([]string{"sync", "."}))
			_, writeErr := unix.Write(fd, dataOf(words[2]))
			return errors.Join(err, writeErr)
		})
	case "pretend":
		return pretendSync(path)
	case "copy": // TO OFFSET FROM LENGTH
		return withFile(path, unix.O_WRONLY, func(to int) error {
			return withFile(words[3], unix.O_RDONLY, func(from int) error {
				_, err := unix.CopyFileRange(from, nil, to, new(numberOf(words[2])), int(numberOf(words[4])), 0)
				return err
			})
		})
	case "punch":
		return withFile(path, unix.O_WRONLY, func(fd int) error {
			return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, numberOf(words[2]), numberOf(words[3]))
		})
	case "sync":
		return withFile(path, unix.O_RDONLY, unix.Fsync)
	case "datasync":
		return withFile(path, unix.O_RDONLY, unix.Fdatasync)
	case "osync":
		return writeAt(unix.O_SYNC)
	case "dappend":
		return write(unix.O_APPEND | unix.O_DSYNC)
	case "reserve": // SIZE
		return withFile(path, unix.O_WRONLY, func(fd int) error { return unix.Fallocate(fd, 0, 0, numberOf(words[2])) })
	case "tmpfile": // DATA [synced]
		return linkTemporary(path, dataOf(words[2]), words[3] != "")
	case "writeback":
		return withFile(path, unix.O_RDONLY, func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE) })
	case "truncate":
		return unix.Truncate(path, numberOf(words[2]))
	}
	return runOtherStep(verb, path, words[2])
}

func runOtherStep(verb, path, other string) error {
	switch verb {
	case "rename":
		return unix.Rename(path, other)
	case "exchange":
		return unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, other, unix.RENAME_EXCHANGE)
	case "link":
		return unix.Link(path, other)
	case "symlink":
		return unix.Symlink(path, other)
	case "mkdir":
		return unix.Mkdir(path, 0o755)
	case "remove":
		return os.Remove(path)
	case "protect":
		return unix.Chmod(path, 0o444)
	case "chmod":
		return unix.Chmod(path, 0o600|uint32(numberOf(other)))
	case "utime":
		return unix.UtimesNano(path, []unix.Timespec{{}, {Sec: numberOf(other)}})
	case "xattr":
		return unix.Setxattr(path, "user.value", []byte(other), 0)
	case "pipe":
		return unix.Mkfifo(path, 0o644)
	case "move": // as mv does
		err := unix.Rename(path, other)
		if errors.Is(err, unix.EXDEV) {
			data, readErr := os.ReadFile(path)
			return errors.Join(readErr, os.WriteFile(other, data, 0o644), os.Remove(path))
		}
		return err
	case "ring":
		_, _, _ = unix.Syscall(unix.SYS_IO_URING_SETUP, 0, 0, 0) // it fails, but the model cannot know
		return nil
	}
	return errors.New("no such step")
}

func linkTemporary(path string, data []byte, syncs bool) error {
	return withFile(filepath.Dir(path), unix.O_TMPFILE|unix.O_WRONLY, func(fd int) error {
		_, err := unix.Write(fd, data)
		if syncs {
			err = errors.Join(err, unix.Fsync(fd))
		}
		return errors.Join(err, unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", fd), unix.AT_FDCWD, path, unix.AT_SYMLINK_FOLLOW))
	})
}

func store(fd int, offset int64, data []byte, syncs bool) error {
	memory, err := unix.Mmap(fd, 0, int(offset)+len(data), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	copy(memory[offset:], data)
	if syncs {
		err = unix.Msync(memory[offset-offset%int64(os.Getpagesize()):], unix.MS_SYNC)
	}
	return errors.Join(err, unix.Munmap(memory))
}

func storeAfterUnprotect(fd int, offset int64, data []byte) error {
	memory, err := unix.Mmap(fd, 0, int(offset)+len(data), unix.PROT_READ, unix.MAP_SHARED)
	if err == nil {
		err = unix.Mprotect(memory, unix.PROT_READ|unix.PROT_WRITE)
	}
	if err == nil {
		copy(memory[offset:], data)
	}
	return err
}

// pretendSync makes the calls that only look like a sync of a file.
func pretendSync(path string) error {
	_ = withFile(path, unix.O_PATH, unix.Fsync) // EBADF
	_ = withFile(path, unix.O_RDONLY|unix.O_DSYNC, func(fd int) error {
		_, err := unix.Write(fd, []byte("EBADF"))
		return err
	})
	_ = withFile(path, unix.O_RDWR, func(fd int) error { // EINVAL
		memory, err := unix.Mmap(fd, 0, 2, unix.PROT_READ, unix.MAP_SHARED)
		return errors.Join(err, unix.Msync(memory[1:], unix.MS_SYNC), unix.Msync(memory, unix.MS_SYNC|unix.MS_ASYNC))
	})
	_ = unix.Rename("/proc/version", path) // EXDEV
	return errors.Join(withFile("/proc", unix.O_RDONLY, unix.Syncfs), withFile(path, unix.O_RDWR|unix.O_DSYNC, func(fd int) error {
		memory, err := unix.Mmap(fd, 0, 1, unix.PROT_READ, unix.MAP_PRIVATE)
		_, writeErr := unix.Write(fd, nil)
		return errors.Join(err, writeErr, unix.Msync(memory, unix.MS_SYNC))
	}))
}

// node is a directory whose scripts a model follows.
type node struct {
	*durable.Model
	t      *testing.T
	dir    string
	filter *diskcalls.Filter
}

func newNode(t *testing.T) node {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	must(t, os.Mkdir(dir, 0o755))
	n := node{Model: durable.New(dir), t: t, dir: dir, filter: diskcalls.New(dir, diskcalls.Normal)}
	n.filter.Follow(n.Follow)
	n.filter.Require(func() diskcalls.Drive { return nil }, filecall.Sync)
	t.Cleanup(n.filter.Close)
	t.Cleanup(n.Close)
	return n
}

func scriptCommand(t *testing.T, dir string, threads ...[]string) *exec.Cmd {
	t.Helper()
	script, err := json.Marshal(threads)
	must(t, err)
	self, err := os.Executable()
	must(t, err)
	cmd := exec.Command(self)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), scriptEnv+"="+string(script))
	cmd.Stderr = os.Stderr
	return cmd
}

func (n node) runThreads(threads ...[]string) {
	n.t.Helper()
	cmd := scriptCommand(n.t, n.dir, threads...)
	must(n.t, n.filter.Wrap(cmd))
	must(n.t, cmd.Run())
}

// run takes steps that are separated by semicolons.
func (n node) run(script string) {
	n.t.Helper()
	n.runThreads(strings.Split(script, ";"))
}

// runUnseen runs a script without the hook.
func (n node) runUnseen(script string) {
	n.t.Helper()
	if script != "" {
		must(n.t, scriptCommand(n.t, n.dir, strings.Split(script, ";")).Run())
	}
}

func (n node) cut(cut durable.Cut) durable.Loss {
	n.t.Helper()
	loss, err := n.Cut(cut)
	must(n.t, err)
	return loss
}

// describe returns a text such as "a=data d/ d/link->a", in which a dot stands for a zero.
func describe(t *testing.T, dir string) string {
	t.Helper()
	var parts []string
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(dir, path)
		switch {
		case err != nil || name == ".":
		case entry.IsDir():
			parts = append(parts, name+"/")
		case entry.Type() == fs.ModeNamedPipe:
			parts = append(parts, name+"|")
		case entry.Type() == fs.ModeSymlink:
			target, _ := os.Readlink(path)
			parts = append(parts, name+"->"+target)
		default:
			var data []byte
			data, err = os.ReadFile(path)
			parts = append(parts, name+"="+strings.ReplaceAll(string(data), "\x00", "."))
		}
		return err
	}))
	return strings.Join(parts, " ")
}

// awaitTick returns once files get later times than the present one.
func awaitTick() {
	var coarse unix.Timespec
	for now := time.Now().UnixNano(); coarse.Nano() <= now; runtime.Gosched() {
		_ = unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &coarse)
	}
}
