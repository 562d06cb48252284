package custom

import (
	"cmp"
	_ "embed"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"chaosctl/cluster/custom/internal/compose"
	"chaosctl/internal/sys/container"
)

//go:embed template_compose.yaml
var composeTemplate string

// ComposeText returns a definition for the services of a Compose file, with guessed roles. If the file has keys that campaigns refuse,
// the text comes with an error that names them.
func (e Example) ComposeText(file string) (text string, err error) {
	folder, _ := filepath.Abs(filepath.Dir(e.File)) // Load reports a missing working directory
	file, _ = filepath.Abs(file)
	file, _ = filepath.Rel(folder, file)
	p, refused := compose.Load(compose.Options{Folder: folder, Files: []string{file}})
	if p == nil || len(p.Services) == 0 {
		return "", refused
	}
	var jobs, roles []string
	var services []compose.Service
	for _, s := range p.Services {
		switch {
		case p.IsAwaited(s.Name):
		case len(s.Ports) == 0 && regexp.MustCompile(`(^|[-_.])(init|setup|migrat\w*|seed|bootstrap|create\w*)($|[-_.])`).MatchString(s.Name):
			jobs = append(jobs, s.Name)
		default:
			services = append(services, s)
		}
	}
	holding, serving := guessRoles(p, services)
	for _, s := range services {
		port := ""
		if serving[s.Name] && len(s.Ports) != 1 {
			port = fmt.Sprint(", port: ", append(s.Ports, cmp.Or(storePort(s), e.Port))[0])
		}
		roles = append(roles, fmt.Sprintf("%s: {serves: %t, holds_data: %t%s}", s.Name, serving[s.Name], holding[s.Name], port))
	}
	var out strings.Builder
	err = template.Must(template.New("").Delims("[[", "]]").Parse(composeTemplate)).Execute(&out, map[string]any{
		"Name": p.Name, "File": e.File, "Compose": file, "Jobs": strings.Join(jobs, ", "), "Roles": roles,
	})
	return out.String(), cmp.Or(err, refused)
}

// guessRoles chooses one store, because each holder must have a copy of the same data, and one front end.
func guessRoles(p *compose.Project, services []compose.Service) (holding, serving map[string]bool) {
	isNeeded := func(s compose.Service) bool {
		return slices.ContainsFunc(services, func(other compose.Service) bool { return slices.Contains(p.Needs(other.Name), s.Name) })
	}
	holding = bestFamily(services,
		func(s compose.Service) bool { return storePort(s) != 0 },
		func(s compose.Service) bool { return storePort(s) != redisPort }, // beside another store, it is usually a cache
		func(s compose.Service) bool {
			return slices.ContainsFunc(s.Container.Mounts, func(m container.Mount) bool { return m.Kind == container.Volume })
		}, isNeeded)
	serving = bestFamily(services,
		func(s compose.Service) bool {
			return !regexp.MustCompile(`admin|grafana|prometheus|kibana|jaeger|exporter|mail|-ui\b`).MatchString(s.Image)
		},
		func(s compose.Service) bool { return !holding[s.Name] && storePort(s) == 0 && len(s.Ports) > 0 },
		func(s compose.Service) bool { return holding[s.Name] },
		func(s compose.Service) bool { return !isNeeded(s) })
	return holding, serving
}

// bestFamily narrows services by each preference that some of them meet, and returns the family of the first.
func bestFamily(services []compose.Service, preferences ...func(compose.Service) bool) map[string]bool {
	best, names := slices.Clone(services), map[string]bool{}
	for _, isPreferred := range preferences {
		if slices.ContainsFunc(best, isPreferred) {
			best = slices.DeleteFunc(best, func(s compose.Service) bool { return !isPreferred(s) })
		}
	}
	for _, s := range services {
		names[s.Name] = family(s) == family(best[0])
	}
	return names
}

const redisPort = 6379

// storePort returns the usual port of a well-known store, or 0.
func storePort(s compose.Service) int {
	name, _, _ := strings.Cut(strings.NewReplacer("@", ":", ".", ":").Replace(path.Base(s.Image)), ":")
	return map[string]int{
		"postgres": 5432, "postgresql": 5432, "mysql": 3306, "mariadb": 3306, "mongo": 27017, "redis": redisPort, "valkey": redisPort, "etcd": 2379,
		"cassandra": 9042, "cockroach": 26257, "kafka": 9092, "cp-kafka": 9092, "rabbitmq": 5672, "nats": 4222, "minio": 9000, "rqlite": 4001,
	}[name]
}
