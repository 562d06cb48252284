// Package hostlab is the lab on other hosts: an agent on each runs the nodes and their faults, and the clients stay on this host.
package hostlab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/ssh"
	"chaosctl/cluster/lab"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// Name is the name of the lab.
const Name = "hosts"

// maxHosts catches typing errors.
const maxHosts = 64

// Options are the settings of the lab.
type Options struct {
	// Hosts are destinations of ssh, each with an optional =ADDRESS for its nodes. Node i runs on host i modulo their number.
	Hosts  []string      `json:"hosts"`
	Agents agent.Options `json:"agents"`

	Programs []string `json:"programs"` // under test: paths on this host, or names on the others
	Folders  []string `json:"folders"`  // with the files of descriptions
	// Secrets name files in those folders that travel only if a command names them.
	Secrets secret.Sources `json:"-"`
	// Port returns a port on which a node listens. It may be nil.
	Port func(node int) int `json:"-"`
	// OpenPorts is system.Kind.OpenPorts.
	OpenPorts func(node int) []int `json:"-"`
}

// target is an entry of Options.Hosts.
type target struct {
	destination string
	address     netip.Addr // invalid for the one that the SSH connection reaches
}

func parseTargets(hosts []string) ([]target, error) {
	if len(hosts) == 0 || len(hosts) > maxHosts {
		return nil, fmt.Errorf("give from 1 to %d hosts", maxHosts)
	}
	var targets []target
	for _, text := range hosts {
		t := target{destination: strings.TrimSpace(text)}
		if t.destination == "" {
			return nil, errors.New(`invalid host "": write a,b,c with one comma between two hosts`)
		} else if strings.ContainsAny(t.destination, " \t\n;") && !strings.Contains(t.destination, ":") { // a password must not be quoted
			return nil, fmt.Errorf("invalid host %q: separate hosts with commas, as in a,b,c", t.destination)
		}
		if i := strings.LastIndexByte(t.destination, '='); i > strings.LastIndexByte(t.destination, '@') {
			address, err := netip.ParseAddr(t.destination[i+1:])
			if err != nil || address.IsUnspecified() {
				return nil, fmt.Errorf("%q after = must be an IP address of the host", t.destination[i+1:])
			}
			t = target{t.destination[:i], address.Unmap()}
		}
		if _, err := ssh.ParseDestination(t.destination); err != nil {
			return nil, err
		}
		targets = append(targets, t)
	}
	return targets, nil
}

// Destinations returns the hosts without the addresses of their nodes, each once.
func Destinations(hosts []string) (destinations []string, err error) {
	targets, err := parseTargets(hosts)
	for _, t := range targets {
		destinations = each.AppendNew(destinations, t.destination)
	}
	return destinations, err
}

// Kind returns the lab for a registry. It connects to no host before that is needed.
func Kind(o Options) (lab.Kind, error) {
	targets, err := parseTargets(o.Hosts)
	if err != nil {
		return lab.Kind{}, err
	}
	found := &survey{options: o, targets: targets}
	return lab.Kind{
		Name:         Name,
		Capabilities: []lab.Capability{lab.Signals, lab.Programs, lab.Links, lab.Ports, lab.Bandwidth, lab.Connections, lab.Commands},
		Host:         found,
		Machines:     len(targets),
		CheckNodes:   func(nodes int) error { return o.checkPorts(targets, nodes) },
		Check: func(ctx context.Context) error {
			if err := found.take(ctx).err; err != nil {
				return &lab.UnavailableError{Err: err}
			}
			return nil
		},
		Open: func(ctx context.Context, nodes int) (lab.Lab, error) {
			l, err := open(ctx, o, targets, nodes)
			if err != nil {
				return nil, &lab.UnavailableError{Err: err}
			}
			return l, nil
		},
	}, nil
}

// checkPorts returns an error if two nodes would need the same port at one address.
func (o Options) checkPorts(targets []target, nodes int) error {
	for b := range nodes {
		for a := range b {
			if t := targets[a%len(targets)]; o.Port != nil && t == targets[b%len(targets)] && o.Port(a) == o.Port(b) && o.Port(a) != 0 {
				return fmt.Errorf("nodes %d and %d would both listen on port %d of host %s: give %d different hosts", a, b, o.Port(a), t.destination, nodes)
			}
		}
	}
	return nil
}

// survey is a lab.Host for what all hosts have in common. If they cannot be reached, it objects to nothing, and Check says why.
type survey struct {
	options Options
	targets []target

	once  sync.Once
	err   error
	hosts []surveyed
}

type surveyed struct {
	name, kernel string
	programs     map[string]string
	noFirewall   error
}

func (s *survey) take(ctx context.Context) *survey {
	s.once.Do(func() {
		var l *hostLab
		if l, s.err = connect(ctx, s.options, s.targets, len(s.targets)); s.err != nil {
			return
		}
		hosts := make([]surveyed, len(l.hosts))
		s.err = joined.First(l.hosts, func(i int, h *host) (err error) {
			hosts[i] = surveyed{name: h.Name, kernel: h.Kernel, noFirewall: h.noFirewall()}
			hosts[i].programs, err = h.InstalledPrograms(ctx)
			return err
		})
		if s.err == nil {
			s.hosts, s.err = hosts, l.prepare(ctx)
		}
		if err := l.Close(); s.err == nil {
			s.err = err
		}
	})
	return s
}

// Program implements lab.Host. It returns the path on the first host.
func (s *survey) Program(name string) (path string, _ error) {
	path = name
	for _, h := range slices.Backward(s.take(context.Background()).hosts) {
		if path = h.programs[name]; path == "" {
			return "", fmt.Errorf("host %s has no program %s in its PATH", h.name, name)
		}
		if name == "iptables" && h.noFirewall != nil {
			return "", h.noFirewall
		}
	}
	return path, nil
}

// Architecture implements lab.Host. An agent runs only on that of this host.
func (*survey) Architecture() string { return runtime.GOARCH }

// OpenDevice implements lab.Host.
func (*survey) OpenDevice(string) error { return errors.New("the nodes run on other hosts") }

// KernelRelease implements lab.LinuxHost. It returns the oldest.
func (s *survey) KernelRelease() (oldest string) {
	version := func(release string) []int {
		numbers := []int{0, 0}
		_, _ = fmt.Sscanf(release, "%d.%d", &numbers[0], &numbers[1]) // an unknown one counts as old
		return numbers
	}
	for _, h := range s.take(context.Background()).hosts {
		if oldest == "" || slices.Compare(version(h.kernel), version(oldest)) < 0 {
			oldest = h.kernel
		}
	}
	return oldest
}
