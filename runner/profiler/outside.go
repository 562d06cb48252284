package profiler

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/lab"
	"chaosctl/internal/files/nodepath"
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
func NewOutsideWatch(nodes []lab.Node, hooks *callhook.Cluster, watchesReads bool) *OutsideWatch {
	w := &OutsideWatch{changed: map[string]map[string]bool{}}
	for i, n := range nodes {
		if role := n.Config().Roles.Of(i); role.HoldsData && !role.External {
			hook := hooks.Node(i, n.Config().Dir, n.WrapCommand)
			w.leftovers = append(w.leftovers, followLeftovers(hookedNode{n, hook}, w.selector(n, role.Name), watchesReads))
			w.nodes = append(w.nodes, hookedNode{n, hook})
		}
	}
	return w
}

// Start makes the writes of the nodes count.
func (w *OutsideWatch) Start() {
	for _, leftovers := range w.leftovers {
		leftovers.BeginWork()
	}
}

// NoteAcknowledged marks the files that are still unsynced after an acknowledgement.
func (w *OutsideWatch) NoteAcknowledged() {
	for _, leftovers := range w.leftovers {
		leftovers.NoteAcknowledged()
	}
}

// selector is outsideOf, and notes the files that a node changes.
func (w *OutsideWatch) selector(n lab.Node, role string) func(filecall.Effect, string) bool {
	isOutside := outsideOf(filepath.Dir(n.Config().Dir))
	return func(e filecall.Effect, path string) bool {
		if !isOutside(e, path) {
			return false
		}
		isScratch := n.Config().Roles.Of(n.Config().Index).Trusted && strings.HasPrefix(path, "/dev/shm/")
		if e.Kind != filecall.Syncs && !isScratch && !strings.HasSuffix(path, " (deleted)") { // no later run finds a deleted file
			w.add(role, path)
		}
		return true
	}
}

// containerState has the files that chaosctl writes for a container, such as its hosts, its stop signal and the mount points of its
// devices. The service has its own root by the time it runs, so its files have other paths.
const containerState = "/run/containers"

// isOfRuntime reports whether a file belongs to the kernel, or is one that Python or Java keeps for itself.
func isOfRuntime(path string) bool {
	isBelow := func(dir string) bool {
		_, is := nodepath.Below(dir, path)
		return is
	}
	isVolatile := slices.ContainsFunc([]string{"/dev", "/proc", "/sys", containerState}, isBelow) || strings.HasPrefix(path, "/memfd:")
	folder := filepath.Base(filepath.Dir(path))
	return isVolatile || folder == "__pycache__" || strings.HasPrefix(folder, "hsperfdata_")
}

func (w *OutsideWatch) add(role, path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changed[role] == nil {
		w.changed[role] = map[string]bool{}
	}
	if len(w.changed[role]) < maxOutside {
		w.changed[role][path] = true
	}
}

// Warnings returns one for each role that has changed files outside.
func (w *OutsideWatch) Warnings() (all []string) {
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
