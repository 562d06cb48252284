package compose

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/internal/sys/container"
)

// service translates all of a service that does not depend on others.
func (l *loader) service(c types.ServiceConfig, model mapping) Service {
	s := Service{
		Name: c.Name, Image: c.Image, Replicas: c.GetScale(), Ports: ports(c), Restarts: l.restarts(c),
		StopGrace: time.Duration(*cmp.Or(c.StopGracePeriod, new(types.Duration))),
		Container: container.Spec{
			Entrypoint: c.Entrypoint, Cmd: c.Command, Env: l.environment(c), User: c.User, Groups: c.GroupAdd, WorkingDir: c.WorkingDir,
			Hostname: c.Hostname, Hosts: l.extraHosts(c), Health: l.health(c), ReadOnly: c.ReadOnly, ShmSize: int64(c.ShmSize),
			Domain: c.DomainName, StopSignal: c.StopSignal, Mounts: l.mounts(c, model),
		},
	}
	if c.Hostname == "" && s.Replicas == 1 && !strings.Contains(c.Name, "_") { // Java refuses such a host name
		s.Container.Hostname = c.Name
	}
	for _, name := range slices.Sorted(maps.Keys(c.Ulimits)) {
		u := c.Ulimits[name]
		s.Container.Ulimits = append(s.Container.Ulimits, container.Ulimit{Name: name, Soft: int64(cmp.Or(u.Single, u.Soft)), Hard: int64(cmp.Or(u.Single, u.Hard))})
	}
	switch {
	case c.Build != nil:
		s.Build = l.build(c.Build)
		s.Image = s.Build.tag()
	case c.Image == "":
		l.refusef("services."+c.Name, "it needs image or build")
	case strings.HasPrefix(c.Image, "."):
		if s.Image = l.relative(inFolder(l.dir, c.Image)); !strings.HasPrefix(s.Image, "/") {
			s.Image = "./" + s.Image
		}
	}
	if s.Replicas < 0 || s.Replicas > 1 && c.ContainerName != "" {
		l.refusef("services."+c.Name, "it cannot have %d replicas: the number must not be negative, nor above 1 with container_name", s.Replicas)
	}
	return s
}

func ports(c types.ServiceConfig) (all []int) {
	for _, p := range c.Ports {
		if cmp.Or(p.Protocol, "tcp") == "tcp" && !slices.Contains(all, int(p.Target)) {
			all = append(all, int(p.Target))
		}
	}
	for _, text := range c.Expose {
		numbers, protocol, _ := strings.Cut(text, "/")
		first, _, _ := strings.Cut(numbers, "-")
		if port, err := strconv.Atoi(first); err == nil && cmp.Or(protocol, "tcp") == "tcp" && !slices.Contains(all, port) {
			all = append(all, port)
		}
	}
	return all
}

func (l *loader) restarts(c types.ServiceConfig) bool {
	if c.Deploy != nil && c.Deploy.RestartPolicy != nil {
		return c.Deploy.RestartPolicy.Condition != "none"
	}
	policy, _, _ := strings.Cut(cmp.Or(c.Restart, "no"), ":")
	if !isAmong(policy, "no always on-failure unless-stopped") {
		l.refusef("services."+c.Name+".restart", "it must be no, always, on-failure or unless-stopped")
	}
	return policy != "no"
}

func (l *loader) health(c types.ServiceConfig) *container.Health {
	switch h := c.HealthCheck; {
	case h == nil:
		return nil
	case h.Disable:
		return &container.Health{Test: []string{"NONE"}}
	case len(h.Test) > 0 && !isAmong(h.Test[0], "NONE CMD CMD-SHELL"):
		l.refusef("services."+c.Name+".healthcheck.test", "a list must start with CMD, CMD-SHELL or NONE")
		return nil
	default:
		return &container.Health{Test: h.Test, Timeout: time.Duration(*cmp.Or(h.Timeout, new(types.Duration)))}
	}
}

// environment returns the variables of env_file, and those of environment, which win.
func (l *loader) environment(c types.ServiceConfig) []string {
	all := types.Mapping{}
	for _, file := range c.EnvFiles {
		if file.Format != "" {
			l.unsupported(c.Name, "env_file", "format", "format is not supported")
		}
		values, err := readEnv(file.Path, func(name string) (string, bool) {
			if value, isSet := l.lookup(name); isSet {
				return value, true
			}
			return all.Resolve(name)
		})
		if err != nil && (bool(file.Required) || !errors.Is(err, fs.ErrNotExist)) {
			l.refusef("services."+c.Name+".env_file", "%v", err)
		}
		maps.Copy(all, values)
	}
	maps.Copy(all, c.Environment.Resolve(l.lookup).ToMapping())
	return all.Values()
}

func (l *loader) extraHosts(c types.ServiceConfig) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(c.ExtraHosts)) {
		for _, text := range c.ExtraHosts[name] {
			if address, err := netip.ParseAddr(text); err == nil && (address.IsLoopback() || address.IsUnspecified()) {
				lines = append(lines, text+" "+name)
			} else {
				l.unsupported(c.Name, "extra_hosts", "extra_hosts", name+" is out of reach, because nodes reach only each other")
			}
		}
	}
	return lines
}
