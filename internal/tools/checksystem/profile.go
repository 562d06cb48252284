package checksystem

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/profiler"
	"chaosctl/internal/sys/filecall"
	"chaosctl/internal/sys/symbols"
	"chaosctl/internal/sys/wait"
	"chaosctl/runner/load/application"
)

// maxListed is the number of files and of links in the step of a role.
const maxListed = 6

// profileCheck shows what the search can observe of each role. It never fails, because the search can do without a profile.
type profileCheck struct{ *testCluster }

func (c profileCheck) run(ctx context.Context) (string, error) {
	if c.untraceable != "" {
		return c.untraceable, nil
	}
	p := profiler.New(ctx, c.nodes.Nodes(), c.harness.Hooks)
	p.WatchLinks()
	p.WatchSteps(ctx, 0)
	c.work(ctx)
	seen := p.Stop()
	parts := seen.Gaps
	for i, n := range c.nodes.Nodes() {
		if role := c.roles.Of(i); !role.External && (i == 0 || !role.CanReplace(c.roles.Of(i-1))) {
			parts = append(parts, describeRole(role.Name, n, seen))
		}
	}
	return strings.Join(parts, ". "), nil
}

// work repeats some requests. Earlier steps have reported their errors.
func (c profileCheck) work(ctx context.Context) {
	const backgroundWork = 200 * time.Millisecond // of workers and replicas, whose end no request shows
	if c.system != nil && !c.hasOnlyQueues() && !c.lacksKeys() {
		_, _ = c.write(ctx, valuesOf("a profiled value"))
	}
	if app, ok := c.server.(application.Server); ok {
		node, err := c.primary(ctx)
		if err != nil {
			return
		}
		for i, o := range app.Operations() {
			app.Perform(ctx, node, application.Call{Name: o.Name, Key: fmt.Sprintf("%s-profile.%d", c.space, i), Seed: 1}, func() {})
		}
	}
	wait.Sleep(ctx, backgroundWork)
}

func describeRole(role string, n lab.Node, seen profile.Profile) string {
	calls := map[string][]string{}
	for _, s := range seen.Steps {
		if s.Role == role && s.Call != filecall.Send {
			calls[s.File] = append(calls[s.File], s.Call)
		}
	}
	var files, links []string
	for _, file := range slices.Sorted(maps.Keys(calls)) {
		files = append(files, fmt.Sprintf("%s (%s)", file, strings.Join(calls[file], ", ")))
	}
	for _, l := range seen.Links {
		if l.From == role {
			address := strings.TrimSuffix(fmt.Sprintf("%s:%d", cmp.Or(l.To, "peers"), l.Port), ":0")
			links = append(links, fmt.Sprintf("%s (%s)", address, l.Protocol))
		}
	}
	return fmt.Sprintf("%s: %s; files: %s; links: %s", cmp.Or(role, "each node"), describeFunctions(n), listOrNone(files), listOrNone(links))
}

func listOrNone(names []string) string {
	if len(names) > maxListed {
		names = append(names[:maxListed], fmt.Sprintf("%d more", len(names)-maxListed))
	}
	return cmp.Or(strings.Join(names, ", "), "none seen")
}

// describeFunctions says at how many functions a fault can hold the largest program of a node.
func describeFunctions(n lab.Node) string {
	pids, _ := n.Process().PIDs() // a node that has ended has none
	description := "no functions, as in an interpreter or a program without symbols"
	most := 0
	isRead := map[string]bool{}
	for _, pid := range pids {
		link := fmt.Sprintf("/proc/%d/exe", pid)
		path, _ := os.Readlink(link)
		if isRead[path] || symbols.IsInterpreter(path) {
			continue
		}
		isRead[path] = true
		all, _ := symbols.Read(link) // without symbols, it has no functions
		if own := len(all.Filter(func(f symbols.Function) bool { return f.IsOwn })); own > most {
			most = own
			description = fmt.Sprintf("%d functions of %q", own, filepath.Base(path))
		}
	}
	return description
}
