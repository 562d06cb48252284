package profiler

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
)

// NewLeftovers returns a follower for the unsynced data that a node leaves outside its folder.
func NewLeftovers(nodeDir string) *durable.Leftovers {
	return durable.NewLeftovers(outsideOf(filepath.Dir(nodeDir)))
}

// followLeftovers needs a filter only if it watches reads.
func followLeftovers(n hookedNode, isOutside func(filecall.Effect, string) bool, watchesReads bool) *durable.Leftovers {
	leftovers := durable.NewLeftovers(isOutside)
	if watchesReads {
		n.hook.Include(filecall.Read)
		n.hook.Follow(leftovers.Follow)
	} else {
		n.hook.FollowIfPossible(leftovers.Follow)
	}
	return leftovers
}

// outsideOf returns a function that selects the files that may hold data, and that are not on the disk of any node of a cluster.
func outsideOf(clusterDir string) func(filecall.Effect, string) bool {
	resolved, _ := filepath.EvalSymlinks(clusterDir) // as the kernel shows it
	finder := nodepath.Finder{Dir: cmp.Or(resolved, clusterDir)}
	folderOrLog := regexp.MustCompile(`^(node\d+(/|\.log)|assertions-\d)`)
	return func(e filecall.Effect, path string) bool {
		isWrittenToMemory := e.Kind == filecall.Writes && strings.HasPrefix(path, "/dev/shm/") // a mapping there only connects processes
		if isOfRuntime(path) && !isWrittenToMemory {
			return false
		}
		descriptor, _ := strconv.Atoi(filepath.Base(e.File)) // these calls have one
		found, isInCluster := finder.Descriptor(e.Thread, descriptor)
		relative, _ := nodepath.Below(finder.Dir, found)
		isMounted := found != path
		return !isInCluster || !isMounted && !folderOrLog.MatchString(relative)
	}
}

// Leftovers reports whether a node may have left unsynced data outside its folder when it ended. It returns such a file that the node has
// read after its restart, or "".
func (w *OutsideWatch) Leftovers() (mayExist bool, read string) {
	for i, leftovers := range w.leftovers {
		exist, file := leftovers.Result()
		mayExist = mayExist || exist || !w.nodes[i].hook.Newest().CanObserve(changingCalls())
		read = cmp.Or(read, file)
	}
	return mayExist, read
}
