package ssh

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"chaosctl/cluster"
)

// proxy is a connection to the stdin and stdout of a ProxyCommand.
type proxy struct {
	net.Conn
	group  *processGroup
	stderr *cluster.Tail
}

func (c *config) startProxy(command string) (net.Conn, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	near, far := os.NewFile(uintptr(pair[0]), "proxy"), os.NewFile(uintptr(pair[1]), "proxy")
	defer near.Close()
	defer far.Close()
	p := &proxy{stderr: cluster.NewTail(outputLines)}
	cmd := exec.Command("/bin/sh", "-c", "exec "+c.expand(command))
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = append(c.env.WithoutSecrets(), "HOME="+c.home), far, far, p.stderr
	if p.Conn, err = net.FileConn(near); err != nil {
		return nil, err
	}
	if p.group, err = startGroup(cmd); err != nil {
		return nil, errors.Join(fmt.Errorf("ProxyCommand: %w", err), p.Conn.Close())
	}
	return p, nil
}

func (p *proxy) Close() error {
	p.group.kill()
	return p.Conn.Close()
}

// explain prefers the words of a closed command to an error of the protocol.
func (p *proxy) explain(err error) error {
	if words := oneLine(strings.Join(p.stderr.Lines(), " ")); words != "" {
		return fmt.Errorf("ProxyCommand: %s", words)
	}
	return err
}
