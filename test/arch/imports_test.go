package arch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// importRule lists the packages of this module that a package and its subpackages may import, besides each other.
// A name that ends in /... includes subpackages.
type importRule struct {
	pkg    string
	may    []string
	reason string
}

// importRules is the dependency graph of docs/architecture.md. The rule with the longest matching path applies.
func importRules() []importRule {
	return []importRule{
		{"cmd/ai-memory", []string{"server/cli"}, "main packages only call their command line"},
		{"cmd/chaosctl", []string{root, "runner/natsengine"}, "main packages only call their command line"},
		{root, []string{"cluster/custom", "internal/runner/campaign", "internal/runner/catalog", "internal/sys/child", "internal/cli/chaosctl", "internal/runner", "cluster", "cluster/lab", "cluster/system", "faults/fault", "metrics/...", "runner/event", "runner/load"}, "it is the public face of the library"},
		{"chaostest", []string{root, "internal/runner/campaign", "internal/tools/conformance", "internal/runner/...", "cluster", "cluster/system", "faults/fault", "metrics/...", "reports/...", "runner/load"}, "it runs the library in go test"},
		{"internal/sys/buildinfo", nil, "it describes the binary"},
		{"internal/sys/gcpace", nil, "it works in any program"},
		{"internal/input/bounded", nil, "it reads any input"},
		{"internal/input/textfile", []string{"internal/input/bounded"}, "it decodes any text file"},
		{"internal/cli/termtext", nil, "it escapes any text"},
		{"internal/input/userpath", nil, "it expands any path"},
		{"internal/cli/flagvalue", []string{"internal/cli/appdoc", "internal/input/userpath"}, "it reads the values of any command"},
		{"internal/input/oldformat", nil, "it converts JSON texts"},
		{"internal/cli/appdoc", nil, "it documents any command"},
		{"internal/cli/argorder", nil, "it parses arguments of any command"},
		{"cluster/custom", []string{"internal/input/bounded", "internal/cluster/attach", "cluster/custom/internal/client", "cluster/...", "faults/fault", "internal/cluster/examplestore", "internal/input/textfile", "internal/input/userpath", "metrics/history"}, "a description has a system and its faults, and uses the public API"},
		{"internal/cluster/examplestore", []string{"cluster"}, "it is a service like those of users"},
		{"internal/runner/plugin", []string{"internal/input/textfile", "cluster", "cluster/lab", "faults/fault", "metrics", "metrics/check", "metrics/history", "runner/event"}, "plug-ins use the public API"},
		{"internal/tools/minimize", []string{"internal/runner/campaign", "internal/runner/...", "internal/runner/schedule", "faults", "metrics", "reports", "runner/event"}, "it runs campaigns; its tests use the built-in faults"},
		{"internal/cli/chaosctl", []string{"internal/runner/fleet", "internal/tools/minimize", "internal/cluster/agent", "internal/cluster/hostlab", "internal/cluster/attach", "internal/tools/releasetest", "internal/tools/selftest", "internal/cli/termtext", "internal/tools/conformance", "internal/runner/plugin", "internal/input/userpath", "internal/runner/campaign", "internal/runner/catalog", "internal/sys/child", "internal/runner/...", "internal/runner/schedule", "internal/cluster/examplestore", "runner/event", "runner/phases", "runner/selftest", "faults/fault", "cluster/...", "metrics/...", "reports/...", "internal/sys/buildinfo", "internal/cli/..."}, "the server under test is reached by flags and HTTP only"},
		{"internal/runner/campaign", []string{"internal/runner/fleet", "cluster", "internal/cluster/agent", "internal/input/userpath", "internal/cluster/attach", "faults/fault", "internal/runner/plugin", "internal/runner/catalog", "internal/sys/child", "internal/runner/...", "internal/runner/schedule", "internal/input/oldformat", "cluster/postgres", "cluster/system", "metrics/...", "reports", "runner/event"}, "it plans and stores campaigns, and prints nothing"},
		{"internal/tools/conformance", []string{"internal/runner/catalog", "internal/sys/child", "internal/runner/...", "internal/runner/injection", "internal/runner/schedule", "cluster", "cluster/lab", "cluster/system", "faults/fault", "metrics/history", "runner/event", "runner/load"}, "it checks any fault; its tests use the built-in ones"},
		{"internal/runner/catalog", []string{"internal/cluster/hostlab", "internal/cluster/attachlab", "internal/sys/child", "internal/cluster/agent", "internal/input/textfile", "internal/input/userpath", "internal/runner/workload/listappend", "internal/runner/workload/queue", "internal/runner/plugin", "internal/tools/conformance", "internal/runner/...", "internal/cluster/examplestore", "internal/cluster/sandboxlab", "faults/...", "cluster/...", "metrics/check", "runner/workload"}, "it lists what is built in"},
		{"internal/runner/workload/queue", []string{"cluster", "metrics/...", "runner/load"}, "it uses the public API only"},
		{"internal/runner/workload/listappend", []string{"cluster", "metrics/...", "runner/load"}, "it uses the public API only"},
		{"internal/tools/releasetest", []string{"internal/cluster/hostlab", "internal/runner/campaign", "internal/runner", "cluster", "metrics", "reports/...", "runner/event", "runner/phases"}, "it runs and stores a release gate, and prints nothing"},
		{"internal/tools/selftest", []string{"internal/sys/buildinfo", "internal/runner/campaign", "internal/runner/...", "metrics", "runner/event", "runner/selftest"}, "it runs campaigns, and prints nothing"},
		{"internal/sys/child", []string{"internal/sys/programs", "cluster", "cluster/sandbox", "runner/event"}, "it runs any task"},
		{"internal/runner", []string{"internal/input/textfile", "internal/sys/gcpace", "internal/input/bounded", "internal/sys/simdisk/...", "internal/cluster/agent", "internal/cluster/attach", "internal/sys/buildinfo", "internal/sys/child", "internal/runner/injection", "internal/runner/schedule", "cluster", "cluster/lab", "cluster/sandbox", "cluster/system", "faults/fault", "metrics/...", "runner/event", "runner/load"}, "it knows faults, systems, workloads and labs through a registry"},
		{"internal/cluster/attach", []string{"internal/input/userpath", "metrics/history", "cluster", "cluster/lab", "faults/fault"}, "it knows no lab and no description"},
		{"internal/sys/nfqueue", nil, "it delays any packets"},
		{"internal/sys/nodelog", nil, "it stores any output"},
		{"internal/cluster/hostlab", []string{"internal/input/textfile", "internal/cluster/agent/...", "internal/sys/nodelog", "internal/cluster/ssh", "cluster", "cluster/lab"}, "it implements the interfaces of cluster/lab"},
		{"internal/cluster/ssh", []string{"internal/input/userpath", "internal/input/textfile"}, "it logs in to any host"},
		{"internal/cluster/agent", []string{"internal/input/textfile", "internal/sys/nfqueue", "cluster/lab", "internal/sys/child", "internal/cluster/ssh", "cluster"}, "it acts on one host, and knows no lab"},
		{"internal/cluster/attachlab", []string{"internal/cluster/agent/...", "internal/cluster/attach", "internal/cluster/sandboxlab", "cluster", "cluster/lab", "faults/fault", "metrics/history"}, "it implements the interfaces of cluster/lab"},
		{"internal/runner/fleet", []string{"internal/input/userpath", "internal/input/textfile", "internal/sys/buildinfo", "internal/sys/child", "internal/runner", "cluster", "metrics", "runner/event"}, "it carries shards and events, whatever they are about"},
		{"runner/natsengine", []string{"internal/input/textfile", "internal/input/userpath", "internal/sys/child", "internal/runner/fleet", "cluster", "runner/event"}, "it runs a NATS server"},
		{"cluster/custom/internal/client", []string{"internal/input/textfile", "internal/input/bounded", "cluster", "runner/load"}, "it talks to any client program"},
		{"internal/cluster/sandboxlab", []string{"internal/sys/child", "cluster", "cluster/lab", "cluster/sandbox"}, "it implements the interfaces of cluster/lab"},
		{"runner", []string{"internal/cluster/hostlab", "internal/runner/catalog", "internal/sys/child", "internal/runner/...", "internal/cluster/examplestore", "runner/cycle/internal/legacy", "internal/cluster/sandboxlab", "internal/runner/schedule", "faults", "cluster/...", "metrics/..."}, "it is a facade over the engine, which leaves presentation to reports"},
		{"runner/load", []string{"cluster", "metrics/history"}, "it defines interfaces"},
		{"runner/workload", []string{"runner/load", "cluster", "metrics/history", "internal/runner/clients"}, "it uses the public API; only its deprecated part runs clients"},
		{"reports", []string{"internal/input/textfile", "internal/input/bounded", "metrics/...", "internal/sys/buildinfo", "internal/input/oldformat"}, "a report depends on records only"},
		{"reports/charts", []string{"metrics/..."}, "a picture depends on records and histories only"},
		{"reports/charts/mkpicture", []string{"reports", "reports/charts"}, "it draws a stored cycle"},
		{"reports/internal/judge", []string{"reports", "metrics/..."}, "it applies checkers to the files of a campaign"},
		{"reports/evaluation", []string{"reports", "reports/internal/judge", "reports/timeline", "reports/verify", "metrics/..."}, "a verdict depends on the files of a campaign only"},
		{"reports/live", []string{"reports", "reports/site", "metrics/..."}, "it serves the pages of reports/site"},
		{"reports/site", []string{"internal/input/bounded", "reports", "reports/charts", "reports/evaluation", "reports/internal/judge", "reports/timeline", "reports/verify", "metrics/..."}, "a page depends on the files of a campaign only"},
		{"faults", []string{"cluster/lab", "cluster/system", "internal/runner/schedule", "metrics/history"}, "a fault does not depend on campaigns or verdicts"},
		{"faults/fault", []string{"cluster", "cluster/lab", "cluster/system", "metrics/history", "faults/internal/diskcalls", "internal/sys/simdisk/..."}, "it defines interfaces, and knows no built-in fault"},
		{"faults/internal/clock", []string{"cluster", "faults/fault", "faults/internal/vdso", "cluster/lab", "metrics/history"}, "built-in faults use the public API"},
		{"faults/internal/disk", []string{"faults/fault", "faults/internal/diskcalls", "internal/sys/simdisk", "cluster", "cluster/lab", "cluster/system", "metrics/history"}, "built-in faults use the public API"},
		{"faults/internal/message", []string{"faults/fault", "faults/internal/proxy", "cluster/lab", "cluster/system", "metrics/history"}, "built-in faults use the public API"},
		{"faults/internal/network", []string{"faults/fault", "cluster/lab", "cluster/system", "metrics/history"}, "built-in faults use the public API"},
		{"faults/internal/process", []string{"cluster/system", "faults/fault", "cluster/lab", "metrics/history"}, "built-in faults use the public API"},
		{"faults/internal/resource", []string{"faults/fault", "internal/sys/cgroup", "cluster", "cluster/lab", "metrics/history"}, "built-in faults use the public API"},
		{"internal/sys/cgroup", nil, "it limits any process"},
		{"faults/internal/diskcalls", []string{"faults/internal/seccomp", "internal/sys/simdisk/drive"}, "it filters the calls of any process"},
		{"internal/sys/simdisk", []string{"cluster", "internal/sys/programs"}, "it knows disks, and no faults"},
		{"internal/sys/programs", nil, "it is a value in a context"},
		{"runner/cycle/internal/legacy", []string{"faults", "faults/fault", "internal/runner/schedule"}, "it converts released types"},
		{"internal/runner/schedule", []string{"faults/fault", "cluster/lab"}, "it combines any faults"},
		{"internal/runner/injection", []string{"internal/sys/cgroup", "faults/fault", "faults", "cluster", "cluster/lab", "metrics/history"}, "it treats all faults alike; its tests use the built-in ones"},
		{"cluster", []string{"internal/input/bounded", "internal/sys/nodelog"}, "nodes do not depend on faults or verdicts"},
		{"cluster/aimemory", []string{"internal/input/bounded", "cluster", "cluster/system", "metrics/history", "cluster/httpclient"}, "it implements an interface of cluster"},
		{"cluster/etcd", []string{"internal/input/bounded", "cluster", "cluster/system", "metrics/history", "cluster/httpclient"}, "it implements an interface of cluster"},
		{"cluster/httpclient", []string{"internal/input/bounded"}, "it sends requests to any server"},
		{"cluster/lab", []string{"cluster"}, "it defines interfaces"},
		{"cluster/system", []string{"cluster", "metrics/history"}, "it defines interfaces"},
		{"cluster/nats", []string{"internal/input/bounded", "cluster", "cluster/system", "metrics/history"}, "it implements an interface of cluster"},
		{"cluster/postgres", []string{"internal/input/bounded", "cluster", "cluster/system", "metrics/history"}, "it runs installed programs"},
		{"cluster/redis", []string{"internal/input/bounded", "cluster", "cluster/system", "metrics/history"}, "it implements an interface of cluster"},
		{"cluster/systems", []string{"cluster/...", "metrics/history", "internal/runner/catalog", "internal/runner"}, "it is a facade over the catalog"},
		{"cluster/sandbox", []string{"internal/sys/nfqueue", "cluster"}, "it isolates the nodes of a cluster"},
		{"metrics", []string{"internal/input/bounded", "internal/sys/buildinfo", "internal/input/oldformat"}, "records do not depend on how they are made"},
		{"metrics/check", []string{"metrics", "metrics/history", "metrics/stats", "metrics/internal/index", "metrics/internal/isolation", "internal/input/oldformat"}, "a checker depends on the history only"},
		{"metrics/internal/edn", []string{"internal/input/textfile"}, "it reads any EDN"},
		{"server", []string{"server/internal/..."}, "the server does not depend on the chaos framework"},
		{"server/cli", []string{"internal/sys/gcpace", "server", "server/internal/...", "internal/sys/buildinfo", "internal/input/textfile", "internal/cli/termtext", "internal/input/userpath", "internal/cli/appdoc", "internal/cli/argorder", "internal/cli/flagvalue"}, "it wires the server"},
		{"server/internal/httpapi", []string{"server/internal/access", "server/internal/service", "server/internal/memory", "server/internal/openapi", "server/internal/jsontext"}, "handlers reach the store through the service"},
		{"server/internal/mcp", []string{"server/internal/service", "server/internal/memory", "server/internal/jsontext"}, "tools reach the store through the service"},
		{"server/internal/openapi", []string{"server/internal/service", "server/internal/memory", "test/openapitest"}, "the document uses the limits of the service"},
		{"server/internal/service", []string{"server/internal/store/...", "server/internal/replication", "server/internal/replication/transport", "server/internal/merge", "server/internal/memory", "server/internal/fulltext"}, "it is the only caller of the store"},
		{"server/internal/store", []string{"server/internal/replication", "server/internal/merge", "server/internal/memory", "server/internal/fulltext"}, "the store does not depend on its callers"},
		{"server/internal/store/original", []string{"server/internal/replication", "server/internal/merge", "server/internal/memory", "server/internal/store", "server/internal/store/sqlite"}, "it reads the files of another program; its tests open a store"},
		{"server/internal/merge", []string{"server/internal/memory"}, "merge rules are pure functions"},
		{"server/internal/replication", []string{"server/internal/merge", "server/internal/memory"}, "it knows stores by its interface only"},
		{"server/internal/replication/legacy", []string{"server/internal/replication", "server/internal/merge", "server/internal/memory"}, "it is a client of other servers"},
		{"server/internal/replication/transport", []string{"server/internal/replication", "server/internal/replication/legacy", "server/internal/merge", "server/internal/memory"}, "it runs the node on any store"},
		{"server/internal/replication/simulation", []string{"server/internal/..."}, "it runs whole clusters"},
		{"server/internal/backup", []string{"internal/input/textfile", "server/internal/store/...", "server/internal/memory"}, "it copies and replaces database files"},
		{"server/internal/curator", []string{"server/internal/service", "server/internal/memory"}, "it changes memories through the service"},
		{"server/internal/access", []string{"internal/input/textfile"}, "it checks keys and certificates of any server"},
		{"server/internal/chatexport", []string{"internal/input/textfile", "server/internal/jsontext", "server/internal/memory"}, "it parses exports and stores nothing"},
		{"server/internal/transfer", []string{"internal/input/textfile", "server/internal/service", "server/internal/chatexport", "server/internal/memory", "server/internal/jsontext", "server/internal/store/..."}, "it stores memories through the service; its tests open a store"},
		{"server/internal/migrate", []string{"server/internal/store/...", "server/internal/replication", "server/internal/merge", "server/internal/memory"}, "it copies items between stores"},
		{"server/internal/llm", []string{"server/internal/memory"}, "it is a client for language models"},
		{"server/internal/memory", nil, "it is the domain model"},
		{"server/internal/fulltext", nil, "it splits text into terms"},
		{"server/internal/jsontext", nil, "it validates any JSON text"},
		{"server/internal/webhook", nil, "it delivers any payload"},
		{"test/arch", nil, "it reads source files"},
		{"test/benchcycle", []string{"metrics/..."}, "it runs the built programs and reads their records"},
		{"test/benchscale", []string{root, "internal/sys/child", "runner/event"}, "it runs the built programs and their shards"},
		{"test/benchpeers", []string{"cluster/postgres"}, "it runs the built programs"},
		{"test/compat", nil, "it runs the programs of releases and of this tree"},
		{"test/contract", []string{"test/openapitest"}, "it runs the built programs"},
		{"test/deploy", nil, "it runs the installed programs"},
		{"test/e2e", []string{"internal/tools/crashpoints", "metrics/...", "cluster/postgres"}, "it runs the built programs and reads their records"},
		{"test/freeport", nil, "it works with any server"},
		{"test/gobuild", nil, "it runs the compiler"},
		{"test/openapitest", nil, "it works with any OpenAPI document"},
		{"test/postgres", []string{"test/freeport", "cluster/postgres"}, "it runs installed programs"},
		{"test/sshhosts", nil, "it runs installed programs"},
		{"test/systemtable", []string{"metrics/..."}, "it runs the built programs"},
		{"test/systemtest", []string{"cluster"}, "it runs the servers of any adapter"},
		{"test/tinyserver", nil, "it is an independent implementation"},
		{"test/trackrecord", []string{"metrics/..."}, "it runs the built programs"},
	}
}

func ruleFor(pkg string) (importRule, bool) {
	var found importRule
	for _, rule := range importRules() {
		if isWithin(pkg, rule.pkg) && len(rule.pkg) > len(found.pkg) {
			found = rule
		}
	}
	return found, found.pkg != ""
}

// forbiddenImports returns a message for each import that the package must not have.
func forbiddenImports(pkg string, imports []string) []string {
	rule, ok := ruleFor(pkg)
	if !ok {
		return []string{pkg + " has no import rule: add it to importRules"}
	}
	var messages []string
	for _, path := range imports {
		imported, internal := relative(path)
		matches := func(allowed string) bool {
			tree, withSubpackages := strings.CutSuffix(allowed, "/...")
			return imported == allowed || withSubpackages && isWithin(imported, tree)
		}
		if internal && !isWithin(imported, rule.pkg) && !slices.ContainsFunc(rule.may, matches) {
			messages = append(messages, fmt.Sprintf("%s imports %s, but %s may import only %v: %s", pkg, imported, rule.pkg, rule.may, rule.reason))
		}
	}
	return messages
}

func TestImports(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		imports := slices.DeleteFunc(slices.Concat(p.TestImports, p.XTestImports), func(path string) bool {
			helper, _ := strings.CutPrefix(path, module+"test/")
			return slices.Contains([]string{"freeport", "gobuild", "postgres", "sshhosts", "systemtest"}, helper) // any test may start servers
		})
		for _, message := range forbiddenImports(p.path(), append(imports, p.Imports...)) {
			t.Error(message)
		}
	}
}

// Rules only look at direct imports. This test follows them to the end.
func TestEngineKnowsNothingBuiltIn(t *testing.T) {
	t.Parallel()
	builtin := []string{
		"faults/internal/process", "faults/internal/network", "faults/internal/message", "faults/internal/disk", "faults/internal/clock",
		"cluster/aimemory", "cluster/custom", "cluster/etcd", "cluster/nats", "cluster/postgres", "cluster/redis", "runner/workload",
	}
	generic := []string{"faults/fault", "cluster/lab", "cluster/system", "runner/load", "metrics", "internal/runner", "internal/runner/injection", "internal/runner/schedule"}
	found := map[string]bool{}
	for _, p := range listPackages(t) {
		found[p.path()] = true
		if p.path() != "cluster" && !slices.ContainsFunc(generic, func(tree string) bool { return isWithin(p.path(), tree) }) {
			continue
		}
		for _, dependency := range p.Deps {
			path, _ := relative(dependency)
			if slices.ContainsFunc(builtin, func(tree string) bool { return isWithin(path, tree) }) {
				t.Errorf("%s depends on %s: it must get that from a registry", p.path(), path)
			}
		}
	}
	for _, name := range slices.Concat(builtin, generic) {
		if !found[name] {
			t.Errorf("the package %s does not exist", name)
		}
	}
}

// The server takes long to compile and link, so only the program pays for it, and no test or user of the library.
func TestOnlyTheProgramHasTheNATSServer(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		has := slices.Contains(slices.Concat(p.Deps, p.TestImports, p.XTestImports), "github.com/nats-io/nats-server/v2/server") ||
			slices.Contains(slices.Concat(p.TestImports, p.XTestImports), module+"runner/natsengine")
		if want := p.path() == "cmd/chaosctl" || p.path() == "runner/natsengine"; has != want {
			t.Errorf("%s depends on nats-server: %v, want %v", p.path(), has, want)
		}
	}
}

func TestForbiddenImports(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		pkg, imported string
		forbidden     bool
	}{
		{"faults", "runner", true},
		{"internal/runner/cycle", "faults", true},
		{"internal/runner", "cluster/etcd", true},
		{"faults", "metrics", true},
		{"metrics", "faults", true},
		{"metrics", "metrics/check", false},
		{"cluster", "faults", true},
		{"cluster/sandbox", "runner", true},
		{"runner", "server", true},
		{"runner", "reports", true},
		{"runner", "cluster/sandbox", false},
		{"reports", "runner", true},
		{"server", "metrics", true},
		{"server/internal/store/sqlite", "server/internal/service", true},
		{"server/internal/store/sqlite", "server/internal/store", false},
		{"server/internal/replication", "server/internal/merge", false},
		{"server/internal/replication/transport", "server/internal/store/sqlite", true},
		{"server/internal/memory", "server/internal/store", true},
		{"internal/cli/chaosctl", "server", true},
		{"test/tinyserver", "server", true},
		{"cmd/chaosctl", "runner", true},
		{"unlisted", "fmt", true},
	} {
		got := len(forbiddenImports(test.pkg, []string{module + test.imported, "fmt"})) > 0
		if got != test.forbidden {
			t.Errorf("%s imports %s: forbidden = %v, want %v", test.pkg, test.imported, got, test.forbidden)
		}
	}
}
