package agent

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/internal/files/filetree"
)

// Check returns an error if the lease or the folder is invalid.
func (o Options) Check() error {
	if o.Lease != 0 && (o.Lease < MinLease || o.Lease > MaxLease) {
		return fmt.Errorf("the lease %v must be from %v to %v", o.Lease, MinLease, MaxLease)
	}
	if o.Dir != "" && !regexp.MustCompile(`^/[\w./-]*\w/?$`).MatchString(o.Dir) {
		return fmt.Errorf("the folder %q on the hosts must be an absolute path of letters, digits, dots, dashes and underscores", o.Dir)
	}
	return nil
}

func (o Options) settings() settings {
	return settings{Lease: cmp.Or(o.Lease, DefaultLease), Dir: filepath.Clean(cmp.Or(o.Dir, DefaultDir)), secrets: o.Secrets}
}

// Local starts an agent on this host, as this user. The executable must dispatch Programs.
func Local(ctx context.Context, o Options) (*Agent, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	if o.Dir == "" && os.Geteuid() != 0 {
		o.Dir = fmt.Sprintf("/var/tmp/chaosctl-host-%d", os.Geteuid())
	}
	cmd := cluster.Self(agentProgram)
	cmd.Args[0], cmd.SysProcAttr = os.Args[0], &syscall.SysProcAttr{Setsid: true}                                         // Ctrl-C must not reach it
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + cmp.Or(os.Getenv("CHAOSCTL_USER_HOME"), os.Getenv("HOME"))} // a shard has no HOME
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := cmp.Or(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the agent: %w", err)
	}
	reader := bufio.NewReader(out)
	s := stream{in: in, out: reader, release: func() {
		_, _ = in.Close(), out.Close()
		_ = cmd.Wait()
	}}
	if line, _ := reader.ReadString('\n'); !strings.HasPrefix(line, marker+"ready") {
		s.release()
		return nil, errors.New("start the agent: this executable does not have it")
	}
	return begin(ctx, "localhost", s, o.settings())
}

// Over begins a session with an agent that already serves the other end of a connection. The end of the session closes that.
func Over(ctx context.Context, host string, conn io.ReadWriteCloser, o Options) (*Agent, error) {
	return begin(ctx, host, stream{in: conn, out: conn, release: func() { _ = conn.Close() }}, o.settings())
}

// Remote logs in to a host, copies this executable unless the host has it, and starts it as root.
func Remote(ctx context.Context, host string, o Options) (*Agent, error) {
	agents, err := RemoteAll(ctx, []string{host}, o)
	if err != nil {
		return nil, err
	}
	return agents[0], nil
}

var errAnotherFailed = errors.New("another host has failed")

// RemoteAll is Remote for several hosts at the same time. Equal names share an agent. It changes no host before it is root on
// all. If one fails, it closes all and returns the first error.
func RemoteAll(ctx context.Context, hosts []string, o Options) ([]*Agent, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	self, err := filetree.DescribeFile("/proc/self/exe")
	if err != nil {
		return nil, err
	}
	agents, errs := make([]*Agent, len(hosts)), make([]error, len(hosts))
	var group, logins sync.WaitGroup
	var anyFailed atomic.Bool
	logins.Add(len(hosts))
	for i, host := range hosts {
		loggedIn := sync.OnceFunc(logins.Done)
		group.Go(func() {
			defer loggedIn()
			if slices.Index(hosts, host) < i {
				return
			}
			agents[i], errs[i] = connect(ctx, host, o, self, func() error {
				loggedIn()
				if logins.Wait(); anyFailed.Load() {
					return errAnotherFailed
				}
				return nil
			})
			if errors.Is(errs[i], errAnotherFailed) {
				errs[i] = nil
			} else if errs[i] != nil {
				anyFailed.Store(true)
			}
		})
	}
	group.Wait()
	if err := cmp.Or(errs...); err != nil {
		_ = CloseAll(agents) // they have done nothing
		return nil, err
	}
	for i, host := range hosts {
		agents[i] = agents[slices.Index(hosts, host)]
	}
	return agents, nil
}
