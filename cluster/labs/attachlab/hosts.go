package attachlab

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/faults/fault"
)

// hosts is a lab.Host that has what all hosts of the nodes have.
type hosts struct {
	service *attach.Service
	options agent.Options

	mu       sync.Mutex // guards programs
	programs map[string]error
}

const programTimeout = 30 * time.Second

// Program implements lab.Host.
func (h *hosts) Program(name string) (string, error) {
	if h.service.Kubernetes != nil { // the survey tries iptables, and no fault there runs another program
		return name, nil
	}
	if !slices.ContainsFunc(h.service.Nodes, func(n attach.Node) bool { return !isLocal(n) }) {
		return sandboxlab.Host{}.Program(name)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, isKnown := h.programs[name]; !isKnown {
		h.programs[name] = h.find(name)
	}
	return name, h.programs[name]
}

func (h *hosts) find(program string) error {
	ctx, cancel := context.WithTimeout(context.Background(), programTimeout)
	defer cancel()
	agents, err := connect(ctx, h.service, h.options)
	if err != nil {
		return nil //nolint:nilerr // the survey reports it, as a problem of the host and not of a fault
	}
	for i, n := range h.service.Nodes {
		if err == nil {
			err = findProgram(ctx, agents[i], agent.Command{Dir: n.Dir, Env: n.Env}, program)
		}
	}
	return errors.Join(err, agent.CloseAll(agents))
}

// findProgram looks for a program with the folder, the user and the variables of a command.
func findProgram(ctx context.Context, a *agent.Agent, like agent.Command, program string) error {
	like.Args = []string{"sh", "-c", `case $1 in */*) test -x "$1";; *) command -v "$1";; esac`, "sh", program}
	err := a.Run(ctx, like, nil, nil)
	if _, isMissing := errors.AsType[*agent.ExitError](err); isMissing {
		return fmt.Errorf("host %s has no program %s", a.Name, program)
	} else if err != nil {
		return err
	}
	like.Args = []string{program}
	return a.CheckCommand(ctx, like)
}

// Architecture implements lab.Host. Agents are copies of this executable.
func (*hosts) Architecture() string { return runtime.GOARCH }

// OpenDevice implements lab.Host.
func (*hosts) OpenDevice(string) error {
	return errors.New("the devices belong to the owner of the service")
}

func unsupported(remedy, format string, args ...any) error {
	return &fault.UnsupportedError{Reason: fmt.Sprintf(format, args...), Remedy: remedy}
}
