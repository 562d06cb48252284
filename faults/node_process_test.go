package faults_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/faults/fault"
)

// nodeEnv makes the test binary a node: an idle server with several threads.
const nodeEnv = "FAULTS_TEST_NODE"

// nodeThreads is the minimum number of threads of a node.
const nodeThreads = 6

// maxClockError is the greatest accepted difference between a node's clock and that of the test.
const maxClockError = 2 * time.Second

// greetingTimeout bounds the wait for the greeting of a running node.
const greetingTimeout = time.Second

// runNode prints its address. It writes a file to its disk and sends the time to every client.
func runNode() int {
	locked := make(chan struct{})
	for range nodeThreads - 1 {
		go func() {
			runtime.LockOSThread()
			locked <- struct{}{}
			select {}
		}()
		<-locked
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(listener.Addr())
	for {
		conn, err := listener.Accept()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		if err := writeAndSync("connected"); err == nil {
			fmt.Fprint(conn, time.Now().UnixNano())
		}
		conn.Close()
	}
}

func writeAndSync(name string) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteString(name); err != nil {
		return err
	}
	return file.Sync()
}

// node implements lab.Process.
type node struct {
	dir     string
	cmd     *exec.Cmd
	pidfd   int
	address string
	exited  chan struct{}
}

// restart kills the node and starts it with a changed command.
func (n *node) restart(tb testing.TB, changes ...func(*exec.Cmd) error) {
	tb.Helper()
	n.Signal(syscall.SIGKILL)
	<-n.exited
	*n = *startNode(tb, n.dir, changes...)
}

// startNode starts the test binary as a node and kills it after the test.
func startNode(tb testing.TB, dir string, changes ...func(*exec.Cmd) error) *node {
	tb.Helper()
	n := &node{dir: dir, cmd: exec.Command("/proc/self/exe"), exited: make(chan struct{})}
	n.cmd.Dir = dir
	n.cmd.Env = append(os.Environ(), nodeEnv+"=1")
	n.cmd.Stderr = os.Stderr
	n.cmd.SysProcAttr = &syscall.SysProcAttr{PidFD: &n.pidfd, Pdeathsig: syscall.SIGKILL}
	for _, change := range changes {
		if err := change(n.cmd); err != nil {
			tb.Fatal(err)
		}
	}
	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		tb.Fatal(err)
	}
	if err := n.cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	line, readErr := bufio.NewReader(stdout).ReadString('\n')
	n.address = strings.TrimSpace(line)
	go func() {
		defer close(n.exited)
		n.cmd.Wait()
	}()
	pidfd, exited := n.pidfd, n.exited // restart changes the fields
	tb.Cleanup(func() {
		unix.PidfdSendSignal(pidfd, syscall.SIGKILL, nil, 0)
		<-exited
		unix.Close(pidfd)
	})
	if readErr != nil {
		tb.Fatalf("read the node's address: %v", readErr)
	}
	return n
}

func (n *node) PID() int                { return n.cmd.Process.Pid }
func (n *node) PIDs() ([]int, error)    { return []int{n.PID()}, nil }
func (n *node) Exited() <-chan struct{} { return n.exited }

func (n *node) Signal(sig syscall.Signal) error {
	return unix.PidfdSendSignal(n.pidfd, sig, nil, 0)
}

func (n *node) ThreadStates() ([]byte, error) {
	stats, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", n.PID()))
	if err != nil {
		return nil, err
	}
	var states []byte
	for _, path := range stats {
		stat, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
			continue
		}
		if err != nil {
			return nil, err
		}
		// The state follows the name, which is in parentheses and may contain more of them.
		_, fields, _ := strings.Cut(string(stat[strings.LastIndexByte(string(stat), ')'):]), " ")
		states = append(states, fields[0])
	}
	return states, nil
}

// checkGreeting connects to the node and returns nil if it sends the right time.
func (n *node) checkGreeting(ctx context.Context) error {
	var dialer net.Dialer
	ctx, cancel := context.WithTimeout(ctx, greetingTimeout)
	defer cancel()
	conn, err := dialer.DialContext(ctx, "tcp", n.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(greetingTimeout)); err != nil {
		return err
	}
	received, err := io.ReadAll(conn)
	if err != nil {
		return err
	}
	nanoseconds, err := strconv.ParseInt(string(received), 10, 64)
	if err != nil {
		return err
	}
	if wrong := time.Since(time.Unix(0, nanoseconds)).Abs(); wrong > maxClockError {
		return fmt.Errorf("the node's clock is wrong by %v", wrong)
	}
	return nil
}

// startNodes starts three nodes in one network namespace, with simulated requests.
func startNodes(tb testing.TB) (fault.Target, probeFunc) {
	tb.Helper()
	target := newFakeCluster(3, 5).Target()
	target.Network, target.Nodes, target.Dirs = nil, nil, dataDirs(tb, 3)
	var nodes []*node
	for i := range 3 {
		n := startNode(tb, target.Dirs[i])
		nodes = append(nodes, n)
		target.Nodes = append(target.Nodes, n)
	}
	return target, func(ctx context.Context, dead []int) error {
		for i, n := range nodes {
			if slices.Contains(dead, i) {
				continue
			}
			if err := n.checkGreeting(ctx); err != nil {
				return fmt.Errorf("node %d (pid %d): %w", i, n.PID(), err)
			}
		}
		return nil
	}
}
