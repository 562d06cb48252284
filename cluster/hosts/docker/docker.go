// Package docker asks the user's docker command about containers, through the agent of their host.
package docker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/linux/userenv"
)

const commandTimeout = 30 * time.Second

// Client runs docker on one host.
type Client struct {
	Agent interface {
		Run(ctx context.Context, c agent.Command, stdout, stderr io.Writer) error
	}
	Env []string
}

// UserEnv returns the variables with which the user chooses an engine on this host.
func UserEnv() []string {
	env, _ := userenv.Load() // then the defaults apply
	return slices.DeleteFunc(env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return !slices.Contains([]string{"DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS_VERIFY"}, name)
	})
}

func (c Client) command(args ...string) agent.Command {
	return agent.Command{Args: append([]string{"docker"}, args...), Env: c.Env}
}

func (c Client) output(ctx context.Context, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	if err := c.Agent.Run(ctx, c.command(args...), &stdout, &stderr); err != nil {
		return nil, fmt.Errorf("docker %s: %.300s", args[0], cmp.Or(strings.Join(strings.Fields(stderr.String()), " "), err.Error()))
	}
	return stdout.Bytes(), nil
}

// Container is a part of the output of docker inspect.
type Container struct {
	ID    string
	Name  string
	State struct {
		Running  bool
		Paused   bool
		ExitCode int
	}
	Config          struct{ Labels map[string]string }
	HostConfig      struct{ AutoRemove bool }
	NetworkSettings struct {
		Ports map[string][]struct{ HostPort string }
	}
}

// PublishedPorts returns the TCP ports of the host that lead to the container.
func (c Container) PublishedPorts() (ports []int) {
	for own, bindings := range c.NetworkSettings.Ports {
		for _, b := range bindings {
			if port, err := strconv.Atoi(b.HostPort); err == nil && strings.HasSuffix(own, "/tcp") {
				ports = append(ports, port)
			}
		}
	}
	return ports
}

var fullID = regexp.MustCompile(`^[0-9a-f]{64}$`)

// Inspect returns one container for each name or id.
func (c Client) Inspect(ctx context.Context, names ...string) (all []Container, _ error) {
	text, err := c.output(ctx, append([]string{"inspect", "--type=container"}, names...)...)
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &all) != nil || len(all) != len(names) || slices.ContainsFunc(all, func(c Container) bool { return !fullID.MatchString(c.ID) }) {
		return nil, fmt.Errorf("docker inspect has printed %.80q instead of the containers", text)
	}
	for i := range all {
		all[i].Name = strings.TrimPrefix(all[i].Name, "/")
	}
	return all, nil
}

const composeLabel = "com.docker.compose."

// Project returns the containers of some services, in their order. Without services, it returns all but completed jobs.
func (c Client) Project(ctx context.Context, project string, services []string) (members []attach.Member, _ error) {
	ids, err := c.output(ctx, "ps", "--all", "--quiet", "--filter=label="+composeLabel+"project="+project)
	if err != nil || len(bytes.TrimSpace(ids)) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("the Compose project %s has no container: docker compose ls lists the projects", project))
	}
	all, err := c.Inspect(ctx, strings.Fields(string(ids))...)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b Container) int { return cmp.Or(len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name)) })
	byService := map[string][]string{}
	for _, one := range all {
		labels, isComplete := one.Config.Labels, !one.State.Running && one.State.ExitCode == 0
		if labels[composeLabel+"oneoff"] != "True" && (len(services) > 0 || !isComplete) {
			byService[labels[composeLabel+"service"]] = append(byService[labels[composeLabel+"service"]], one.Name)
		}
	}
	known := slices.Sorted(maps.Keys(byService))
	if len(known) == 0 {
		return nil, fmt.Errorf("no container of the Compose project %s runs", project)
	}
	if len(services) == 0 {
		services = known
	}
	for _, service := range services {
		if byService[service] == nil {
			return nil, fmt.Errorf("the Compose project %s has no container of the service %s, only of %s", project, service, strings.Join(known, ", "))
		}
		for _, name := range byService[service] {
			members = append(members, attach.Member{Name: name, Service: service})
		}
	}
	return members, nil
}

// FollowLog copies the output of a container until that or ctx ends. It begins some time in the past.
func (c Client) FollowLog(ctx context.Context, name string, since time.Duration, out io.Writer) error {
	return c.Agent.Run(ctx, c.command("logs", "--follow", fmt.Sprintf("--since=%dms", since.Milliseconds()), name), out, out)
}
