package disk

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// The ways to damage a file.
const (
	flip     = "flip"
	truncate = "truncate"
	zero     = "zero"
)

const maxDamages = 1000

// Corrupt kills nodes and damages their files.
func Corrupt() fault.Kind {
	node := fault.NodeSetParam("node", "any", "the nodes whose files are damaged")
	node.Range = "peer, " + node.Range
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "corrupt_file",
			Summary: "kill one node (SIGKILL) and damage its files; it may repair them or refuse to start",
			Params: []fault.Param{
				node,
				{Name: "mode", Default: flip, Range: "flip, truncate or zero", Help: "flip a bit, cut off the end of a file, or zero a block of 4 KiB"},
				{
					Name: "file", Default: recentFiles, Range: "recent, or a pattern such as *.wal",
					Help: "the files, by name or by path in the data directory; recent are the eight that were written last, without text logs",
				},
				{Name: "count", Default: "4", Range: fmt.Sprint("a number from 1 to ", maxDamages), Help: "in how many places"},
			},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals, lab.LocalFiles}, Promise: "detects-corruption"},
		},
		Variants: []string{"node=any", "node=any,count=1", "node=any,mode=zero"},
		New: func(p *fault.Params) fault.Injector {
			c := corrupt{mode: p.Choice("mode", flip, truncate, zero), pattern: p.Text("file"), count: p.Number("count", 1, maxDamages)}
			if _, err := filepath.Match(c.pattern, ""); err != nil {
				p.Reject("file", "is not a pattern")
			}
			if c.isPeer = p.Text("node") == "peer"; c.isPeer {
				c.peer = p.Node("node")
			} else {
				c.nodes = p.NodeSet("node")
			}
			return c
		},
	}
}

type corrupt struct {
	nodes         fault.NodeSet
	peer          fault.NodeChoice
	isPeer        bool
	mode, pattern string
	count         int
}

// DisksLost implements fault.DiskLoser. The fault alone is never refused: nodes that refuse their files lose nothing silently.
// With several nodes, no further disk may be lost at the same time.
func (c corrupt) DisksLost(quorum int) int {
	const manyNodes = 63
	if c.isPeer {
		return min(1, quorum-1)
	}
	return min(c.nodes.Size(manyNodes), quorum-1)
}

func (c corrupt) choose(t fault.Target) ([]int, error) {
	if !c.isPeer {
		return c.nodes.Select(t)
	}
	n, err := c.peer.Select(t)
	return []int{n.Number}, err
}

// Inject kills the nodes and returns once their files are damaged.
func (c corrupt) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	nodes, err := c.choose(t)
	if err != nil {
		return nil, err
	}
	w, err := t.Kill(ctx, nodes...)
	if err != nil {
		return nil, err
	}
	files := map[int][]string{}
	for _, node := range w.Nodes { // before any damage, because the evidence holds for all nodes or for none
		if files[node], err = dataFiles(t.Dirs[node], c.pattern); err != nil {
			return nil, &fault.UnhealedError{Nodes: w.Nodes, Err: fmt.Errorf("list the files of the killed node: %w", err)}
		}
		if len(files[node]) == 0 {
			w.Effective, w.Reason = false, fmt.Sprintf("%s has no data in a file that matches %s", t.Node(node).Label(), c.pattern)
			return t.Active(w, nil), nil
		}
	}
	w.Disk = history.DiskCorrupt
	for _, node := range w.Nodes {
		if err := c.damage(t.Dirs[node], files[node], t.Rand, w.Facts); err != nil {
			// Another fault may make the disk fail. The evidence must stay, or the service is blamed for the damage so far.
			w.Effective, w.Reason = false, fmt.Sprintf("cannot damage the files of %s: %v", t.Node(node).Label(), err)
		}
	}
	return t.Active(w, nil), nil
}

// damage adds each damaged file to the facts, with the offset of its first damage.
func (c corrupt) damage(dir string, files []string, random *rand.Rand, facts map[string]int64) (err error) {
	for i := 0; i < c.count && len(files) > 0 && err == nil; {
		k := random.IntN(len(files))
		var offset int64
		if offset, err = damageFile(filepath.Join(dir, files[k]), c.mode, random); offset < 0 {
			files = slices.Delete(files, k, k+1)
			continue
		}
		i++
		facts["damages"]++
		if name := "offset_in:" + lastBytes(files[k], maxFileName); len(facts) < maxFileFacts {
			facts[name] = min(offset, cmp.Or(facts[name], offset))
		}
	}
	return err
}

// Limits of the facts that name files.
const (
	maxFileName  = 50
	maxFileFacts = 16
)

func lastBytes(text string, n int) string { return text[max(0, len(text)-n):] }
