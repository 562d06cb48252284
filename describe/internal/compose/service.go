package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/cluster/process/container"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/input/envfile"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/network/sandboxnet"
)

// service translates all of a service that does not depend on others.
func (l *loader) service(c types.ServiceConfig, model mapping) Service {
	confined := confinement{&c, l}
	s := Service{
		Name: c.Name, Image: c.Image, Replicas: c.GetScale(), Ports: ports(c), Policy: l.restartPolicy(c),
		StopGrace: stopGrace(c),
		Container: container.Spec{
			Entrypoint: c.Entrypoint, Cmd: c.Command, Env: l.environment(c), User: c.User, Groups: c.GroupAdd, WorkingDir: c.WorkingDir,
			Hostname: c.Hostname, Hosts: l.extraHosts(c), Health: l.health(c), ReadOnly: c.ReadOnly, ShmSize: int64(c.ShmSize),
			Domain: c.DomainName, StopSignal: c.StopSignal, Mounts: l.mounts(c, model),
			Init: c.Init != nil && *c.Init, OpenInput: c.StdinOpen, Terminal: c.Tty,
			DroppedCapabilities: confined.droppedCapabilities(), NoNewPrivileges: confined.hasNoNewPrivileges(), Limits: confined.limits(),
		},
	}
	s.Restarts = s.Policy.Condition != ""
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

func duration(d *types.Duration) time.Duration { return time.Duration(*cmp.Or(d, new(types.Duration))) }

// stopGrace returns 0 only for the default.
func stopGrace(c types.ServiceConfig) time.Duration {
	if c.StopGracePeriod == nil {
		return 0
	}
	return max(duration(c.StopGracePeriod), time.Nanosecond)
}

func (l *loader) restartPolicy(c types.ServiceConfig) lifecycle.RestartPolicy {
	key := "restart"
	condition, count, _ := strings.Cut(c.Restart, ":")
	if c.Deploy != nil && c.Deploy.RestartPolicy != nil {
		key = "deploy.restart_policy"
		condition = cmp.Or(c.Deploy.RestartPolicy.Condition, "any")
		count = fmt.Sprint(*cmp.Or(c.Deploy.RestartPolicy.MaxAttempts, new(uint64)))
	}
	limit, err := strconv.Atoi(cmp.Or(count, "0"))
	switch {
	case isAmong(condition, "always unless-stopped any"):
		return lifecycle.RestartPolicy{Condition: lifecycle.Always}
	case condition == "on-failure" && err == nil && limit >= 0:
		return lifecycle.RestartPolicy{Condition: lifecycle.OnFailure, Limit: limit}
	case !isAmong(cmp.Or(condition, "no"), "no none"):
		l.refusef("services."+c.Name+"."+key, "it must be no, always, on-failure, on-failure:NUMBER or unless-stopped")
	}
	return lifecycle.RestartPolicy{}
}

// maxRetries keeps the time of all retries from overflowing.
const maxRetries = 10_000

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
		return &container.Health{
			Test: h.Test, Timeout: duration(h.Timeout), Interval: duration(h.Interval),
			StartPeriod: duration(h.StartPeriod), StartInterval: duration(h.StartInterval),
			Retries: int(min(*cmp.Or(h.Retries, new(uint64)), maxRetries)),
		}
	}
}

// environment returns the variables of env_file, and those of environment, which win.
func (l *loader) environment(c types.ServiceConfig) []string {
	all := types.Mapping{}
	for _, file := range c.EnvFiles {
		read := envfile.Read
		if file.Format == "raw" && !slices.Contains(l.Ignore, "format") {
			read = readRawEnv
		} else if file.Format != "" {
			l.unsupported(c.Name, "env_file", "format", "the only format is raw")
		}
		values, err := read(file.Path, func(name string) (string, bool) {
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
	var unset []string
	for name, value := range c.Environment.Resolve(l.lookup) {
		if value != nil {
			all[name] = *value
		} else if _, isInFile := all[name]; !isInFile {
			unset = append(unset, name)
		}
	}
	slices.Sort(unset)
	return append(all.Values(), unset...)
}

// readRawEnv keeps the quotes and dollar signs of values.
func readRawEnv(path string, lookup dotenv.LookupFn) (map[string]string, error) {
	text, err := textfile.Read(path, maxFileSize)
	values := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, hasValue := strings.Cut(strings.TrimRight(strings.TrimLeft(line, " \t"), "\r\n"), "=")
		if name == "" || strings.HasPrefix(name, "#") {
			continue
		}
		if !hasValue {
			value, hasValue = lookup(name)
		}
		if hasValue {
			values[name] = value
		}
	}
	return values, err
}

func (l *loader) extraHosts(c types.ServiceConfig) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(c.ExtraHosts)) {
		for _, text := range c.ExtraHosts[name] {
			if text == "host-gateway" {
				text = sandboxnet.Address(sandboxnet.ClientHost).String() // the clients stand in for the host
			}
			address, err := netip.ParseAddr(text)
			if err != nil {
				l.refusef("services."+c.Name+".extra_hosts", "%q is no IP address", text)
			} else if !address.IsLoopback() && !address.IsUnspecified() {
				l.notef("%s in extra_hosts resolves, but is out of reach: nodes reach only each other", name)
			}
			lines = append(lines, text+" "+name)
		}
	}
	return lines
}
