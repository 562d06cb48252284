package arch_test

import (
	"slices"
	"strings"
)

// packages is a set of packages. An entry includes its subpackages, unless it ends in "/.".
type packages []string

// match returns the length of the longest entry that includes a package, or 0.
func (set packages) match(pkg string) (length int) {
	for _, entry := range set {
		if isWithin(pkg, entry) || entry == pkg+"/." {
			length = max(length, len(entry))
		}
	}
	return length
}

func (set packages) has(pkg string) bool { return set.match(pkg) > 0 }

// layer is a set of packages that may import each other and the layers below.
type layer struct {
	name string
	packages
}

// frameworkLayers returns the top-level folders as docs/contributing/architecture.md lists them, from the top.
func frameworkLayers() []layer {
	return []layer{
		{"test/", packages{"test", "server/test"}},
		{"cmd/", packages{"cmd/chaosctl", "cmd/cli", root, "chaostest"}},
		{"runner/", packages{"runner"}},
		{"describe/", packages{"describe"}},
		{"faults/", packages{"faults"}},
		{"cluster/", packages{"cluster"}},
		{"reports/", packages{"reports"}},
		{"metrics/", packages{"metrics"}},
		{"internal/", packages{"internal"}},
	}
}

// edge is one import.
type edge struct{ from, to string }

// maxUpwardImports keeps the list below from replacing the layers.
const maxUpwardImports = 30

// upwardImports returns all imports against the order of the layers.
func upwardImports() []edge {
	return []edge{
		// A description defines its own workload.
		{"describe", "runner/load"},
		{"describe", "runner/load/application"},
		{"describe/internal/client", "runner/load"},
		// An existing service says which faults it permits, and its lab has faults of its own.
		{"cluster/hosts/attach", "faults/fault"},
		{"cluster/labs/attachlab", "faults/fault"},
		// Without namespaces, the lab itself relays the connections of its nodes.
		{"cluster/labs/plainlab", "faults/proxy"},
		// A child process responds with events.
		{"cluster/labs/hostprobe", "runner/event"},
		{"cluster/process/child", "runner/event"},
	}
}

// serverLayers returns the layers of the memory server, from the top.
func serverLayers() []layer {
	return []layer{
		{"program", packages{"cmd/ai-memory", "server"}},
		{"features", inServer("")},
		{"service", inServer("/service")},
		{"store", inServer("/store")},
		{"replication", inServer("/replication")},
		{"domain", inServer("/memory", "/merge", "/fulltext", "/jsontext")},
		{"internal/", packages{"internal"}},
	}
}

func inServer(suffixes ...string) (set packages) {
	for _, suffix := range suffixes {
		set = append(set, "server/internal"+suffix)
	}
	return set
}

// depthOf returns the index of the layer that names a package most precisely, or -1.
func depthOf(layers []layer, pkg string) int {
	depth, longest := -1, 0
	for i, l := range layers {
		if length := l.match(pkg); length > longest {
			depth, longest = i, length
		}
	}
	return depth
}

// restriction lets some packages import only a part of what their layer allows.
type restriction struct {
	of, except, only packages
	reason           string
}

// interfaces are the packages that users implement and call.
func interfaces() packages {
	return packages{"cluster/.", "cluster/lab", "cluster/system", "faults/fault", "runner/load", "runner/event"}
}

// mechanisms act on processes, disks and packets, and know no particular system, lab or fault.
func mechanisms() packages {
	return packages{
		"internal", "cluster/disk", "cluster/feed", "cluster/hook", "cluster/process", "cluster/sandbox", "cluster/sqlstate", "faults/proxy",
	}
}

// engine is the part of runner that gets all built-ins from a registry.
func engine() packages {
	return inRunner(".", "action", "assertions", "clients", "crashplan", "cycle", "effects", "fleet", "injection", "sweep", "sweep/rows",
		"leases", "liveness",
		"profiler", "race", "repeat", "reproducer", "schedule", "search", "suite")
}

func inRunner(names ...string) (set packages) {
	for _, name := range names {
		set = append(set, "runner/"+name)
	}
	return set
}

func restrictions() []restriction {
	foundation := slices.Concat(interfaces(), mechanisms())
	builtInsMayUse := func(more ...string) packages {
		return slices.Concat(foundation, packages{"metrics/history", "metrics/check"}, more)
	}
	const usesPublicAPI = "built-ins use the public API, as the code of users does"
	return []restriction{
		{
			of: packages{"cmd/chaosctl", "cmd/ai-memory"}, only: packages{root, "runner/natsengine", "server/cli"},
			reason: "main only calls a command line",
		},
		{
			of: packages{"runner"}, except: inRunner("campaign", "catalog", "natsengine", "tools", "workload", "plugin"),
			only:   slices.Concat(foundation, engine(), packages{"cluster/hosts", "faults/commit", "metrics"}),
			reason: "the engine gets built-ins from a registry, and stores nothing",
		},
		{of: foundation, only: append(foundation, "metrics"), reason: "interfaces and mechanisms know no built-in"},
		{of: packages{"faults"}, only: builtInsMayUse("faults/internal"), reason: usesPublicAPI},
		{
			of:     packages{"describe", "cluster/systems"},
			only:   builtInsMayUse("describe", "cluster/systems", "cluster/httpclient", "cluster/hosts/attach"),
			reason: usesPublicAPI,
		},
		{of: inRunner("workload", "plugin"), only: builtInsMayUse("metrics"), reason: usesPublicAPI},
		{
			of: packages{"cluster/labs", "cluster/hosts"}, only: builtInsMayUse("cluster/labs", "cluster/hosts"),
			reason: "a lab knows no cycle, verdict, system or built-in fault",
		},
		{of: packages{"cluster/hosts"}, only: builtInsMayUse("cluster/hosts"), reason: "the engine uses hosts, and must know no lab"},
		{
			of:     inServer(""),
			except: inServer("/service", "/store", "/replication", "/backup", "/migrate"),
			only:   append(inServer("/service", "/memory", "/jsontext", "/access", "/openapi", "/chatexport"), "internal"),
			reason: "features reach the store through the service",
		},
		{of: packages{"test/services/tinyserver", "test/suites/drawnservice"}, reason: "it is an independent implementation"},
		{of: packages{"test/suites/simservice"}, only: packages{"metrics/history"}, reason: "it must share no mistake with the checkers"},
	}
}

// objection returns why a package must not import another one of this module, or "". Tests may import any layer of their side, and
// the helpers under test.
func objection(pkg, imported string, isTest bool) string {
	layers := frameworkLayers()
	if depthOf(layers, pkg) < 0 {
		layers = serverLayers()
	}
	from, to := depthOf(layers, pkg), depthOf(layers, imported)
	switch {
	case from < 0:
		return "it is in no layer"
	case isTest && (to >= 0 || strings.HasPrefix(imported, "test/") || strings.HasPrefix(imported, "server/test/")):
		return ""
	case to < 0:
		return "the framework and the server share only internal/"
	case to < from && !slices.Contains(upwardImports(), edge{pkg, imported}):
		return "the layer " + layers[from].name + " is below the layer " + layers[to].name
	}
	for _, r := range restrictions() {
		isOwnPart := isWithin(imported, pkg) && strings.Contains(pkg, "/") // the subpackages of a top-level folder are not its parts
		if r.of.has(pkg) && !r.except.has(pkg) && !r.only.has(imported) && !isOwnPart {
			return r.reason
		}
	}
	return ""
}
