package ssh

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// proxy is a connection to the stdin and stdout of a ProxyCommand.
type proxy struct {
	net.Conn
	cmd    *exec.Cmd
	stderr bytes.Buffer
	end    sync.Once
}

func startProxy(command, home string) (net.Conn, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	near, far := os.NewFile(uintptr(pair[0]), "proxy"), os.NewFile(uintptr(pair[1]), "proxy")
	defer near.Close()
	defer far.Close()
	p := &proxy{cmd: exec.Command("/bin/sh", "-c", "exec "+command)}
	p.cmd.Env = append(os.Environ(), "HOME="+home)
	p.cmd.Stdin, p.cmd.Stdout, p.cmd.Stderr, p.cmd.WaitDelay = far, far, &p.stderr, time.Second
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if p.Conn, err = net.FileConn(near); err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("ProxyCommand: %w", err), p.Conn.Close())
	}
	return p, nil
}

func (p *proxy) Close() error {
	p.end.Do(func() {
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
		_ = p.cmd.Wait()
	})
	return p.Conn.Close()
}

// explain prefers the words of a closed command to an error of the protocol.
func (p *proxy) explain(err error) error {
	if words := strings.Join(strings.Fields(p.stderr.String()), " "); words != "" {
		return fmt.Errorf("ProxyCommand: %.300s", words)
	}
	return err
}
