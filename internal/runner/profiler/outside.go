package profiler

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/diskcalls"
	"chaosctl/internal/sys/durable"
	"chaosctl/internal/sys/filecall"
	"chaosctl/internal/sys/nodepath"
	"chaosctl/internal/sys/programs"
	"chaosctl/internal/sys/seccomp"
)

// maxOutside is the number of files that a warning names.
const maxOutside = 3

// OutsideWatch finds the files that nodes change outside their folders, where no power cut reaches.
type OutsideWatch struct {
	nodes     []hookedNode         // that hold data
	leftovers []*durable.Leftovers // of each

	mu      sync.Mutex                 // guards changed
	changed map[string]map[string]bool // by role
}

func changingCalls() []string { return []string{filecall.Write, filecall.Sync, filecall.Rename} }

// NewOutsideWatch must precede the start of the nodes.
func NewOutsideWatch(ctx context.Context, nodes []lab.Node, hooks *callhook.Cluster, watchesReads bool) *OutsideWatch {
	w := &OutsideWatch{changed: map[string]map[string]bool{}}
	if !programs.Has(ctx, diskcalls.Command) {
		return w
	}
	for i, n := range nodes {
		if role := n.Config().Roles.Of(i); role.HoldsData && !role.External {
			hook := hooks.Node(i, n.Config().Dir, n.WrapCommand)
			w.leftovers = append(w.leftovers, followLeftovers(hookedNode{n, hook}, watchesReads))
			w.nodes = append(w.nodes, hookedNode{n, hook})
		}
	}
	return w
}

// Start watches the current runs of the nodes. The folder of their cluster has their logs too. The function stop returns a warning for
// each role.
func (w *OutsideWatch) Start(clusterDir string) (stop func() []string) {
	var stops []func()
	for i, n := range w.nodes {
		w.leftovers[i].BeginWork()
		if run := n.hook.Newest(); run.CanObserve(changingCalls()) {
			stops = append(stops, run.Observe(w.observer(n, clusterDir)))
		}
	}
	return func() []string {
		for _, stopOne := range stops {
			stopOne()
		}
		return w.warnings()
	}
}

func (w *OutsideWatch) observer(n lab.Node, clusterDir string) func(seccomp.Call, bool) <-chan struct{} {
	role := n.Config().Roles.Of(n.Config().Index).Name
	inside := filecall.NewDecoder(clusterDir) // it knows the mounts of containers
	anywhere := filecall.NewDecoder("/")
	return func(call seccomp.Call, _ bool) <-chan struct{} {
		name := anywhere.Name(call.Number)
		if !slices.Contains(changingCalls(), name) || len(inside.Decode(call.PID, call.Number, call.Args).Paths) > 0 {
			return nil
		}
		if paths := anywhere.Decode(call.PID, call.Number, call.Args).Paths; len(paths) > 0 {
			w.add(role, paths[len(paths)-1])
		}
		return nil
	}
}

// isOfRuntime reports whether a file belongs to the kernel, or is one that Python or Java keeps for itself.
func isOfRuntime(path string) bool {
	isBelow := func(dir string) bool {
		_, is := nodepath.Below(dir, path)
		return is
	}
	isVolatile := slices.ContainsFunc([]string{"/dev", "/proc", "/sys"}, isBelow) || strings.HasPrefix(path, "/memfd:")
	folder := filepath.Base(filepath.Dir(path))
	return isVolatile || folder == "__pycache__" || strings.HasPrefix(folder, "hsperfdata_")
}

func (w *OutsideWatch) add(role, path string) {
	if isOfRuntime(path) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changed[role] == nil {
		w.changed[role] = map[string]bool{}
	}
	if len(w.changed[role]) < maxOutside {
		w.changed[role][path] = true
	}
}

func (w *OutsideWatch) warnings() (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, role := range slices.Sorted(maps.Keys(w.changed)) {
		who := "a node"
		if role != "" {
			who = "the role " + role
		}
		all = append(all, fmt.Sprintf("%s changes files outside {{.Dir}}, where no power cut reaches: %q", who, slices.Sorted(maps.Keys(w.changed[role]))))
	}
	return all
}
