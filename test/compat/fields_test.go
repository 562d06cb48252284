package compat_test

import (
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/freeport"
)

// requireSameOutput lets both versions do the same, and requires all names that the release put out.
func requireSameOutput(t *testing.T, old, current programs, observe func(programs) map[string]set) {
	t.Helper()
	before, after := observe(old), observe(current)
	for _, where := range sortedKeys(before) {
		requireAll(t, where, before[where], after[where])
	}
}

// checkServerFields uses a cluster, because a single node omits the fields and metrics of replication.
func checkServerFields(t *testing.T, old, current programs) {
	requireSameOutput(t, old, current, func(p programs) map[string]set {
		dir, ports := t.TempDir(), []int{freeport.New(t), freeport.New(t)}
		p.serve(t, filepath.Join(dir, "peer.db"), ports[1], clusterFlags(ports, 1)...)
		s := p.serve(t, filepath.Join(dir, "node.db"), ports[0], clusterFlags(ports, 0)...)
		waitFor(t, "a quorum", func() bool {
			status, _, _ := send(t.Context(), "POST", s.url+"/api/v1/memories", `{"title": "ready", "content": "ready"}`)
			return status == http.StatusCreated
		})
		seen := map[string]set{"openapi.json": documentedFields(s.call(t, "GET", "/openapi.json", ""))}
		for step, answer := range s.populate(t) {
			seen["the answer to "+step] = fields(answer)
		}
		for path, answer := range s.contents(t) {
			seen["GET "+path] = fields(answer)
		}
		for _, path := range []string{"/health", "/capabilities", "/recall?context=walrus", "/sync/since"} {
			seen["GET "+path] = fields(s.call(t, "GET", path, ""))
		}
		seen["GET /metrics"] = metricNames(s.text(t, "GET", "/metrics", ""))
		return seen
	})
}

func checkMemoryCommandFields(t *testing.T, old, current programs) {
	requireSameOutput(t, old, current, func(p programs) map[string]set {
		dir, seen := t.TempDir(), map[string]set{}
		var ids []string // placeholders and their values
		for _, line := range []string{
			"store -n n -T a -c walrus --tags x", "store -n n -T b -c walrus", "store -n n -T c -c c", "store -n n -T d -c d", "store -n past -T e -c e",
			"update $0 -c walruses", "link $0 $1", "get $0", "list", "search walrus", "recall walrus", "promote $0", "resolve $0 $1",
			"consolidate $2,$3 -T sum -s both -n n", "forget -n past", "archive list", "archive stats", "archive restore $4", "archive purge",
			"agents register --agent-id bob --agent-type human", "agents list", "pending list", "stats", "namespaces", "export", "gc",
			"auto-consolidate --dry-run", "curator --once --dry-run", "sync other.db", "delete $1", "backup --to backups", "restore --from backups",
			"migrate --from sqlite://ai-memory.db --to sqlite://copy.db",
		} {
			args := strings.Fields("--json " + strings.NewReplacer(ids...).Replace(line))
			printed := decode(t, p.output(t, dir, 0, "ai-memory", args...))
			if args[1] == "store" {
				ids = append(ids, fmt.Sprint("$", len(ids)/2), fmt.Sprint(at(printed, "id")))
			}
			seen["ai-memory --json "+line] = fields(printed)
		}
		return seen
	})
}

// wasRefused reports whether the releases refused a key of a request in this place, although their schemas list it everywhere.
// No working description has such a key, so the schema may omit it.
func wasRefused(path string) bool {
	names := strings.Split(path, ".")
	key := names[len(names)-1]
	isIn := func(places string) bool { return slices.Contains(strings.Fields(places), names[len(names)-2]) }
	const (
		steps  = "init setup actions inject evidence heal join leave"
		others = "ready form_cluster health cleanup leader delete declare produce poll commit"
	)
	switch key {
	case "version":
		return isIn(steps) || isIn(others)
	case "next":
		return isIn(steps) || isIn(others) || isIn("write read swap")
	case "mismatch":
		return isIn(others) || isIn("write read read_all")
	case "request", "port", "tls":
		return isIn("init")
	}
	return false
}

// checkChaosctlFields lets both versions read the same campaigns, so that chance cannot decide which fields appear.
func checkChaosctlFields(t *testing.T, old, current programs) {
	good, bad := t.TempDir(), t.TempDir()
	old.record(t, good, passed, "run", "--fault", "kill_primary_mid_write", "--gate", "write_p99<1m")
	old.recordFailure(t, bad)
	requireSameOutput(t, old, current, func(p programs) map[string]set {
		seen := map[string]set{}
		for verdict, dir := range map[string]string{"passed": good, "failed": bad} {
			for _, line := range []string{
				"check runs/old", "verify runs/old", "show runs/old --cycle 1", "report runs --out " + t.TempDir(),
				"compare runs/old " + filepath.Join(good, folder), "plan --like runs/old",
			} {
				args := strings.Fields(line + " --output json")
				seen["chaosctl "+args[0]+" of a "+verdict+" campaign"] = fields(decode(t, p.run(t, dir, "chaosctl", args...).stdout))
			}
			seen["metrics of a "+verdict+" campaign"] = metricNames(p.run(t, dir, "chaosctl", "export", "--format", "prometheus", folder).stdout)
		}
		seen["CSV"] = set{}
		header, _, _ := strings.Cut(p.output(t, good, 0, "chaosctl", "export", "--format", "csv", folder), "\n")
		for column := range strings.SplitSeq(header, ",") {
			seen["CSV"][column] = true
		}
		for _, command := range []string{"version", "faults", "systems"} {
			seen["chaosctl "+command] = fields(decode(t, p.output(t, good, 0, "chaosctl", command, "--output", "json")))
		}
		seen["a usage error"] = fields(decode(t, p.run(t, good, "chaosctl", "run", "--output", "json", "--cycles", "x").stderr))
		schema := decode(t, p.output(t, good, 0, "chaosctl", "systems", "--schema"))
		seen["descriptions"] = set{}
		addProperties(seen["descriptions"], "", schema, schema)
		maps.DeleteFunc(seen["descriptions"], func(path string, _ bool) bool { return wasRefused(path) })
		return seen
	})

	// In new campaigns, inner fields depend on chance. TestGoAPI compares those.
	fresh := t.TempDir()
	current.record(t, fresh, passed, "run", "--fault", "kill_primary_mid_write", "--gate", "write_p99<1m")
	for _, file := range []string{"campaign.json", "campaign-summary.json", "chaos-summary-kill_primary_mid_write.json", recordsFile} {
		outerFields := func(dir string) set {
			names := set{}
			object, _ := decode(t, readFile(t, filepath.Join(dir, folder, file))).(map[string]any)
			for name := range object {
				names["."+name] = true
			}
			return names
		}
		requireAll(t, file, outerFields(good), outerFields(fresh))
	}
}
