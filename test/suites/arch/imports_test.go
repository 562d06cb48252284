package arch_test

import (
	"slices"
	"strings"
	"testing"
)

func TestImports(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		if depthOf(slices.Concat(frameworkLayers(), serverLayers()), p.path()) < 0 {
			t.Errorf("%s is in no layer: move it into one of the folders of docs/contributing/architecture.md", p.path())
		}
		for i, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			imported, isOwn := relative(path)
			if reason := objection(p.path(), imported, i >= len(p.Imports)); isOwn && reason != "" {
				t.Errorf("%s must not import %s: %s", p.path(), imported, reason)
			}
		}
	}
}

// A package that has moved would silently fall into the layer of its parent folder.
func TestLayersNameExistingPackages(t *testing.T) {
	t.Parallel()
	all := listPackages(t)
	for _, l := range slices.Concat(frameworkLayers(), serverLayers()) {
		for _, entry := range l.packages {
			if !slices.ContainsFunc(all, func(p pkg) bool { return packages{entry}.has(p.path()) }) {
				t.Errorf("the layer %s names %s, which does not exist", l.name, entry)
			}
		}
	}
}

func TestUpwardImportsAreFewAndNeeded(t *testing.T) {
	t.Parallel()
	if n := len(upwardImports()); n > maxUpwardImports {
		t.Errorf("%d imports point upward, want at most %d", n, maxUpwardImports)
	}
	all := listPackages(t)
	for _, e := range upwardImports() {
		if !slices.ContainsFunc(all, func(p pkg) bool { return p.path() == e.from && slices.Contains(p.Imports, module+e.to) }) {
			t.Errorf("%s does not import %s: remove it from upwardImports", e.from, e.to)
		}
	}
}

func TestNoFolderHasAThirdOfTheSource(t *testing.T) {
	t.Parallel()
	lines := map[string]int{}
	total := 0
	for _, p := range listPackages(t) {
		folder, _, _ := strings.Cut(p.path(), "/")
		for _, file := range p.GoFiles {
			n := strings.Count(readFile(t, p.Dir+"/"+file), "\n")
			lines[folder] += n
			total += n
		}
	}
	for folder, n := range lines {
		if 3*n > total {
			t.Errorf("%s has %d of %d lines, which is more than a third: split it", folder, n, total)
		}
	}
}

func TestArchitectureShowsTheLayers(t *testing.T) {
	t.Parallel()
	rest := readFile(t, "../../../docs/contributing/architecture.md")
	for _, l := range frameworkLayers() {
		var found bool
		if _, rest, found = strings.Cut(rest, "\n| `"+l.name+"`"); !found {
			t.Fatalf("docs/contributing/architecture.md lacks the layer %s, or has it in another place", l.name)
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

func TestClientOfUpNeedsOnlyTheStandardLibrary(t *testing.T) {
	t.Parallel()
	all := listPackages(t)
	client := all[slices.IndexFunc(all, func(p pkg) bool { return p.path() == "chaostest/upclient" })]
	for _, path := range client.Deps {
		own, isOwn := relative(path)
		host, _, _ := strings.Cut(path, "/")
		isSmall := packages{"runner/tools/up/api", "metrics/evidence", "internal/cli/termtext"}.has(own)
		if strings.Contains(host, ".") || isOwn && !isSmall {
			t.Errorf("chaostest/upclient depends on %s", path)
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
		{"runner/cycle", "faults", true},
		{"runner", "cluster/systems/etcd", true},
		{"faults/internal/process", "metrics", true},
		{"metrics", "faults", true},
		{"metrics", "metrics/check", false},
		{"cluster", "faults", true},
		{"cluster/sandbox", "runner", true},
		{"runner", "server", true},
		{"runner", "reports", true},
		{"runner/new", "runner/schedule", false},
		{"runner/new", "runner/catalog", true},
		{"runner/cycle", "cluster/labs/sandboxlab", true},
		{"runner/cycle", "test/support/fakelab", true},
		{"faults/fault", "faults/internal/process", true},
		{"faults/internal/new", "runner/injection", true},
		{"cluster/new", "cluster/system", false},
		{"cluster/new", "runner", true},
		{"metrics/check", "cluster", true},
		{"reports", "cluster", true},
		{"server/internal/httpapi", "server/internal/store", true},
		{"test/suites/simservice", "metrics/history", false},
		{"test/suites/simservice", "metrics/check", true},
		{"runner", "cluster/sandbox", false},
		{"reports", "runner", true},
		{"server", "metrics", true},
		{"server/internal/store/sqlite", "server/internal/service", true},
		{"server/internal/store/sqlite", "server/internal/store", false},
		{"server/internal/replication", "server/internal/merge", false},
		{"server/internal/replication/transport", "server/internal/store/sqlite", true},
		{"server/internal/memory", "server/internal/store", true},
		{"cmd/cli", "server", true},
		{"test/services/tinyserver", "server", true},
		{"cmd/chaosctl", "runner", true},
		{"internal/unlisted", "cluster", true},
		{"internal/linux/new", "metrics/history", true},
		{"describe", "runner/load", false},
		{"describe/internal/request", "runner/load", true},
		{"cluster/hook/new", "cluster/systems/etcd", true},
		{"runner", "runner/catalog", true},
	} {
		got := objection(test.pkg, test.imported, false) != ""
		if got != test.forbidden {
			t.Errorf("%s imports %s: forbidden = %v, want %v", test.pkg, test.imported, got, test.forbidden)
		}
	}
}

func TestTestsStayOnTheirSide(t *testing.T) {
	t.Parallel()
	if reason := objection("server", "test/support/freeport", true) + objection("runner", "faults", true); reason != "" {
		t.Errorf("a test may not import a helper or a higher layer: %s", reason)
	}
	if objection("server", "metrics", true) == "" || objection("test/suites/e2e", "server", true) == "" {
		t.Error("a test may import the other side")
	}
}
