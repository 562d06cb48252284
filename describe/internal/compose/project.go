// Package compose reads a Compose file into the settings of containers. It starts nothing.
package compose

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster/process/container"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/input/secret"
)

// Project is a Compose file with its variables resolved. A campaign stores it, so that later changes of files and of the environment
// do not reach its shards, workers and replays.
type Project struct {
	Name      string    `json:"name"`
	Services  []Service `json:"services"`            // in the order of the file
	Variables []string  `json:"variables,omitempty"` // the names that the files use
	Notes     []string  `json:"notes,omitempty"`     // about ignored keys
	// Credentials has NAME=VALUE for each variable whose value only that name shows to be a credential. So a campaign withholds it.
	Credentials []string `json:"credentials,omitempty"`
}

// Service is a service with at least one replica. Its paths in the folder of the description are relative, because a worker has a copy.
type Service struct {
	Name      string                  `json:"name"`
	Image     string                  `json:"image"`
	Build     *Build                  `json:"build,omitempty"` // it makes Image
	Replicas  int                     `json:"replicas"`
	Ports     []int                   `json:"ports,omitempty"`      // of TCP, in the container
	Aliases   []string                `json:"aliases,omitempty"`    // further host names
	DependsOn map[string]string       `json:"depends_on,omitempty"` // conditions by service
	Optional  []string                `json:"optional,omitempty"`   // the dependencies that may fail
	Restarts  bool                    `json:"restarts,omitempty"`
	Policy    lifecycle.RestartPolicy `json:"restart_policy,omitzero"`
	StopGrace time.Duration           `json:"stop_grace,omitempty"`
	Container container.Spec          `json:"container"` // its mounts are not planned yet

	Networks  []string  `json:"networks,omitempty"` // their names in Docker, such as shop_default
	Published []int     `json:"-"`                  // the Ports that Docker would publish on the host
	Mappings  []Mapping `json:"mappings,omitempty"`
}

// Mapping is a port that Docker would publish at a fixed port of the host.
type Mapping struct {
	Host      int  `json:"host"`
	Container int  `json:"container"`
	IsUDP     bool `json:"udp,omitempty"`
}

// The conditions of depends_on.
const (
	Started   = "service_started"
	healthy   = "service_healthy"
	completed = "service_completed_successfully"
)

// Service returns a service by its name, or nil.
func (p *Project) Service(name string) *Service {
	if i := slices.IndexFunc(p.Services, func(s Service) bool { return s.Name == name }); i >= 0 {
		return &p.Services[i]
	}
	return nil
}

// IsAwaited reports whether another service waits for the end of a service.
func (p *Project) IsAwaited(name string) bool {
	return slices.ContainsFunc(p.Services, func(s Service) bool { return s.DependsOn[name] == completed })
}

// IsAwaitedAsHealthy reports whether another service waits for the health check of a service.
func (p *Project) IsAwaitedAsHealthy(name string) bool {
	return slices.ContainsFunc(p.Services, func(s Service) bool { return s.DependsOn[name] == healthy })
}

// MayFail reports whether services wait for the health or the end of a service, but none requires it.
func (p *Project) MayFail(name string) bool {
	isAwaited := false
	for _, s := range p.Services {
		if s.Awaits(name) == lifecycle.Started {
			continue
		}
		if !slices.Contains(s.Optional, name) {
			return false
		}
		isAwaited = true
	}
	return isAwaited
}

// Awaits returns the event of a dependency that the service waits for.
func (s *Service) Awaits(other string) lifecycle.Event {
	return map[string]lifecycle.Event{Started: lifecycle.Started, healthy: lifecycle.Healthy, completed: lifecycle.Ready}[s.DependsOn[other]]
}

// RestartPolicy also serves stored projects that say only whether there is one.
func (s *Service) RestartPolicy() lifecycle.RestartPolicy {
	if s.Restarts && s.Policy.Condition == "" {
		return lifecycle.RestartPolicy{Condition: lifecycle.Always}
	}
	return s.Policy
}

// StartTime returns the longest time that the stated timings of health checks allow a service and its dependencies.
func (p *Project) StartTime() (longest time.Duration) {
	for _, s := range p.Services {
		var total time.Duration
		for _, name := range append(p.Needs(s.Name), s.Name) {
			if h := p.Service(name).Container.Health; h != nil && (h.StartPeriod > 0 || h.Interval > 0 || h.Retries > 0) {
				total += h.Patience()
			}
		}
		longest = max(longest, total)
	}
	return longest
}

// Encode returns the project as a campaign stores it.
func (p *Project) Encode() string {
	text, _ := json.Marshal(p) // it has only strings and numbers
	return string(text)
}

// Decode returns a stored project with absolute paths, and with the values of secret vars.
func Decode(text, folder string, secrets secret.Values) (*Project, error) {
	p := &Project{}
	if err := json.Unmarshal([]byte(secrets.Reveal(secret.Settings{Compose: text}).Compose), p); err != nil {
		return nil, fmt.Errorf("the stored services are damaged: %w", err)
	}
	for _, s := range p.Services {
		for i, m := range s.Container.Mounts {
			if m.Kind == container.Bind {
				s.Container.Mounts[i].Source = inFolder(folder, m.Source)
			}
		}
	}
	return p, nil
}

func inFolder(folder, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}
