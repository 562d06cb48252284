package describe

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/compose"
)

// criterion is a property that speaks for a service in a guess.
type criterion struct {
	isMet      func(compose.Service) bool
	met, unmet string // the reasons, after "it"; met is empty if it is too common to mention
}

// guess is the family of services that is chosen for a role.
type guess struct {
	best     compose.Service
	criteria []criterion // the most important one first
}

// choose narrows services by each criterion that some of them meet, and takes the first that remains.
func choose(services []compose.Service, criteria []criterion) guess {
	if len(services) == 0 {
		return guess{}
	}
	remaining := slices.Clone(services)
	for _, c := range criteria {
		if slices.ContainsFunc(remaining, c.isMet) {
			remaining = slices.DeleteFunc(remaining, func(s compose.Service) bool { return !c.isMet(s) })
		}
	}
	return guess{best: remaining[0], criteria: criteria}
}

func (g guess) includes(s compose.Service) bool { return family(s) == family(g.best) }

// explain says whether a service has the role, and why.
func (g guess) explain(s compose.Service, chosen, rejected string) string {
	if !g.includes(s) {
		for _, c := range g.criteria {
			if c.isMet(g.best) && !c.isMet(s) {
				return rejected + " because it " + c.unmet
			}
		}
		return rejected + " because " + g.best.Name + " fits as well and comes first"
	}
	if s.Name != g.best.Name {
		return chosen + " because it is a peer of " + g.best.Name
	}
	for _, c := range g.criteria {
		if c.met != "" && c.isMet(s) {
			return chosen + " because it " + c.met
		}
	}
	return chosen + " because no other service fits better"
}

// guessJobs returns the names of the jobs that no service awaits, and the services that keep running.
func guessJobs(p *compose.Project) (jobs []string, services []compose.Service) {
	jobName := regexp.MustCompile(`(^|[-_.])(init|setup|migrat\w*|seed|bootstrap|create\w*)($|[-_.])`)
	for _, s := range p.Services {
		switch {
		case p.IsAwaited(s.Name):
		case len(s.Ports) == 0 && jobName.MatchString(s.Name):
			jobs = append(jobs, s.Name)
		default:
			services = append(services, s)
		}
	}
	return jobs, services
}

const toolReason = "looks like a tool for operators"

// guessHolder chooses one store, because each holder must have a copy of the same data.
func guessHolder(p *compose.Project, services []compose.Service) guess {
	type service = compose.Service
	return choose(services, []criterion{
		{func(s service) bool { return !isTool(s) }, "", toolReason},
		{func(s service) bool { return knownImage(s).kind != proxyImage }, "", "is a proxy"},
		{func(s service) bool { return knownImage(s).kind == databaseImage }, "runs a known database", "runs no known database"},
		{func(s service) bool { return knownImage(s).kind == storeImage }, "runs a known store", "runs no known store"},
		{func(s service) bool { return hasDataFolder(s) || knownImage(s).kind == cacheImage }, "", "mounts no writable folder for data"},
		{func(s service) bool { return knownImage(s).kind != cacheImage }, "", "is usually a cache"},
		{hasDataFolder, "mounts a writable folder", "mounts no writable folder for data"},
		{func(s service) bool { return knownImage(s).kind == cacheImage }, "runs a known store", "runs no known store"},
		{hasDataVolume, "has a volume", "has no volume"},
		{func(s service) bool { return isNeeded(p, services, s) }, "is a dependency of another service", "is no dependency of another service"},
		{func(s service) bool { return len(s.Ports) > 0 }, "has a port", "has no port"},
	})
}

// guessFrontEnd chooses the service that clients use. Many files also publish the port of their database, for debugging.
func guessFrontEnd(p *compose.Project, services []compose.Service, holding guess) guess {
	type service = compose.Service
	isApplication := func(s service) bool { return knownImage(s).port == 0 }
	applications := slices.DeleteFunc(slices.Clone(services), func(s service) bool { return !isApplication(s) })
	reachesData := func(s service) bool {
		return holding.includes(s) || slices.Contains(p.Needs(s.Name), holding.best.Name)
	}
	return choose(services, []criterion{
		{func(s service) bool { return !isTool(s) }, "", toolReason},
		{func(s service) bool { return isApplication(s) || !isNeeded(p, applications, s) }, "", "is a store behind an application"},
		{func(s service) bool { return len(s.Published) > 0 }, "publishes a port", "publishes no port"},
		{func(s service) bool { return len(s.Ports) > 0 || holding.includes(s) }, "", "has no port"},
		{isApplication, "", "is a store beside an application"},
		{func(s service) bool { return len(s.Ports) > 0 }, "exposes a port", "has no port"},
		{func(s service) bool { return !isApplication(s) || !isNeeded(p, services, s) }, "", "is behind another service"},
		{reachesData, "has the data", "does not depend on " + holding.best.Name},
		{func(s service) bool { return isApplication(s) && !holding.includes(s) }, "", "is a store beside an application"},
	})
}

// guessPort returns the port for clients, or 0.
func guessPort(s compose.Service) int {
	usual := knownImage(s).port
	if len(s.Ports) == 0 || slices.Contains(s.Ports, usual) {
		return usual
	}
	return s.Ports[0]
}

// isNeeded reports whether a server depends on a service. Workers and tools say nothing about the path of a request.
func isNeeded(p *compose.Project, services []compose.Service, s compose.Service) bool {
	return slices.ContainsFunc(services, func(other compose.Service) bool {
		return len(other.Ports) > 0 && !isTool(other) && slices.Contains(p.Needs(other.Name), s.Name)
	})
}

func hasDataFolder(s compose.Service) bool {
	return slices.ContainsFunc(s.Container.Mounts, isDataFolder)
}

func hasDataVolume(s compose.Service) bool {
	return slices.ContainsFunc(s.Container.Mounts, func(m container.Mount) bool { return m.Kind == container.Volume && isDataFolder(m) })
}

// isDataFolder judges a mount by its names, because its source may not exist yet. Many files mount code and settings without "ro".
func isDataFolder(m container.Mount) bool {
	isWritable := !m.ReadOnly && (m.Kind == container.Volume || m.Kind == container.Bind)
	notData := regexp.MustCompile(`^/etc/|/(logs?|certs|node_modules)(/|$)|\.(conf|cnf|ini|json|toml|ya?ml|env|pem|sh|py|js|sql)$`)
	isCode := m.Kind == container.Bind && (m.Source == "." || slices.Contains([]string{"app", "code", "src"}, path.Base(m.Target)))
	return isWritable && !isCode && !notData.MatchString(m.Target)
}

func isTool(s compose.Service) bool {
	tools := regexp.MustCompile(`admin|grafana|prometheus|kibana|jaeger|exporter|mail|backup|mongo-express|redis-?(commander|insight)|-ui\b`)
	return tools.MatchString(s.Image)
}

// imageName returns the image of a service without its folder, tag and extension.
func imageName(s compose.Service) string {
	name, _, _ := strings.Cut(strings.NewReplacer("@", ":", ".", ":").Replace(path.Base(s.Image)), ":")
	return name
}

type imageKind int

const (
	databaseImage imageKind = iota + 1
	storeImage              // a broker, index or the like, which beside a database seldom has the main data
	cacheImage
	proxyImage
)

// imageFacts describes a well-known image.
type imageFacts struct {
	kind imageKind
	port int // of a store
}

func knownImage(s compose.Service) imageFacts {
	return map[string]imageFacts{
		"postgres": {databaseImage, 5432}, "postgresql": {databaseImage, 5432}, "postgis": {databaseImage, 5432},
		"pgvector": {databaseImage, 5432}, "timescaledb": {databaseImage, 5432}, "cockroach": {databaseImage, 26257},
		"mysql": {databaseImage, 3306}, "mariadb": {databaseImage, 3306}, "rqlite": {databaseImage, 4001},
		"mongo": {databaseImage, 27017}, "mongodb": {databaseImage, 27017}, "cassandra": {databaseImage, 9042},
		"etcd": {storeImage, 2379}, "kafka": {storeImage, 9092}, "cp-kafka": {storeImage, 9092}, "rabbitmq": {storeImage, 5672},
		"nats": {storeImage, 4222}, "minio": {storeImage, 9000},
		"redis": {cacheImage, 6379}, "valkey": {cacheImage, 6379},
		"nginx": {kind: proxyImage}, "traefik": {kind: proxyImage}, "caddy": {kind: proxyImage}, "haproxy": {kind: proxyImage},
	}[imageName(s)]
}
