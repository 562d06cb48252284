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

// basics are all that the framework and the server share.
func basics() packages {
	return packages{
		"internal/input", "internal/stdlib/buildinfo", "internal/stdlib/each", "internal/stdlib/gcpace", "internal/network/owner", "internal/linux/procs",
		"internal/network/sandboxnet", "internal/cli/appdoc", "internal/cli/argorder", "internal/cli/flagvalue", "internal/cli/termtext",
	}
}

func interfaces() packages {
	return packages{"cluster/.", "cluster/lab", "cluster/system", "faults/fault", "runner/load", "runner/event"}
}

// frameworkLayers returns the layers of docs/internals/architecture.md, from the top. The core is below the built-ins, so no chain of imports
// leads from it to one of them.
func frameworkLayers() []layer {
	return []layer{
		{"tests", packages{"test"}},
		{"programs", packages{"cmd/chaosctl", root, "chaostest", "internal/cli"}},
		{"campaigns", packages{"runner/campaign", "runner/catalog", "runner/tools", "runner"}},
		{"reports", packages{"reports"}},
		{"built-ins", packages{"faults", "cluster", "runner/workload", "runner/workload", "runner/plugin", "internal/cluster"}},
		{"core", packages{"runner"}},
		{"hosts", packages{"cluster/hosts/agent", "cluster/hosts/attach", "cluster/hosts/ssh"}},
		{"foundation", append(interfaces(), "internal/sys", "cluster/sandbox")},
		{"verdicts", packages{"metrics", "metrics"}},
		{"basics", basics()},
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
		{"basics", basics()},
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

func restrictions() []restriction {
	public := slices.Concat(interfaces(), basics(), packages{"metrics/history", "metrics/check"})
	publicAnd := func(more ...string) packages { return slices.Concat(public, more) }
	const usesPublicAPI = "built-ins use the public API, as the code of users does"
	return []restriction{
		{of: packages{"cmd"}, only: packages{root, "runner/natsengine", "server/cli"}, reason: "main only calls a command line"},
		{of: packages{"reports"}, only: append(basics(), "reports", "metrics", "metrics/problem"), reason: "a report depends only on stored files"},
		{of: packages{"faults"}, except: packages{"faults/."}, only: publicAnd("faults/internal", "internal/sys"), reason: usesPublicAPI},
		{
			of:   packages{"cluster"},
			only: publicAnd("cluster", "internal/sys", "cluster/hosts/attach", "cluster/system/guarantee"), reason: usesPublicAPI,
		},
		{of: packages{"runner/workload", "runner/plugin"}, only: publicAnd("metrics", "internal/sys"), reason: usesPublicAPI},
		{of: packages{"runner/workload"}, only: publicAnd("metrics/."), reason: usesPublicAPI},
		{
			of: packages{"internal/cluster"}, only: publicAnd("internal/cluster", "internal/sys", "cluster/sandbox"),
			reason: "a lab knows no cycle, verdict, system or built-in fault",
		},
		{
			of:     inServer(""),
			except: inServer("/service", "/store", "/replication", "/backup", "/migrate"),
			only:   append(basics(), inServer("/service", "/memory", "/jsontext", "/access", "/openapi", "/chatexport")...),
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
	case isTest && (to >= 0 || strings.HasPrefix(imported, "test/")):
		return ""
	case to < 0:
		return "the framework and the server share only the basics"
	case to < from:
		return "the layer " + layers[from].name + " is below the layer " + layers[to].name
	}
	for _, r := range restrictions() {
		if r.of.has(pkg) && !r.except.has(pkg) && !r.only.has(imported) && !isWithin(imported, pkg) {
			return r.reason
		}
	}
	return ""
}
