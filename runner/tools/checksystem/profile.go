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

	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/symbols"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/profiler"
)

// maxListed is the number of files and of links in the step of a role.
const maxListed = 6

// describeProfile shows what the search can observe of each role. It never fails, because the search can do without a profile.
func (c *cycleCheck) describeProfile(context.Context) (string, error) {
	if obstacle := profiler.Obstacle(c.runner.Place); obstacle != "" {
		return obstacle, nil
	}
	seen := cmp.Or(c.quiet.Record.Profile, &profile.Profile{})
	parts := seen.Gaps
	for node, functions := range c.functions {
		if functions != "" {
			parts = append(parts, describeRole(c.roles.Of(node).Name, functions, *seen))
		}
	}
	for _, role := range c.roles {
		if role.Trusted {
			parts = append(parts, role.Name+": trusted, so its files and functions are no targets")
		}
	}
	return strings.Join(parts, ". "), nil
}

func describeRole(role, functions string, seen profile.Profile) string {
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
	text := fmt.Sprintf("%s: %s; files: %s; links: %s", cmp.Or(role, "each node"), functions, listOrNone(files), listOrNone(links))
	if requests := requestsSentBy(role, seen); len(requests) > 0 {
		text += "; requests: " + strings.Join(requests, ", ")
	}
	return text
}

func requestsSentBy(role string, seen profile.Profile) (names []string) {
	for _, r := range seen.Requests {
		if r.From == role {
			names = append(names, r.String())
		}
	}
	return names
}

func listOrNone(names []string) string {
	if len(names) > maxListed {
		names = append(names[:maxListed], fmt.Sprintf("%d more", len(names)-maxListed))
	}
	return cmp.Or(strings.Join(names, ", "), "none seen")
}

// describeFunctions returns a text for each running node that is the first of its kind.
func describeFunctions(nodes []lab.Node, roles history.Roles) []string {
	texts := make([]string, len(nodes))
	for i, n := range nodes {
		if role := roles.Of(i); role.IsTested() && (i == 0 || !role.CanReplace(roles.Of(i-1))) {
			texts[i] = functionsOf(n)
		}
	}
	return texts
}

// functionsOf says at how many functions a fault can hold the largest program of a node.
func functionsOf(n lab.Node) string {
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
