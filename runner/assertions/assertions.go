// Package assertions collects the assertions that nodes report through the local output of the Antithesis SDKs.
package assertions

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"chaosctl/cluster/lab"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
)

const (
	variable  = "ANTITHESIS_SDK_LOCAL_OUTPUT"
	maxOutput = 64 << 20 // bytes per node and call of Collect
)

// Collector reads the output of the nodes of one cluster. A nil one has no nodes.
type Collector []*output

// output is the output of one node. Each start gets a new file, because some SDKs truncate theirs. The files lie beside the data
// folder, where no disk fault reaches them.
type output struct {
	node   int
	folder string
	files  fileSystem

	mu      sync.Mutex // guards the fields below
	paths   []string
	offsets map[string]int64 // after the last complete line, of the files that were read
}

// Watch directs the SDKs of nodes to files. Call it before their first start.
func Watch(nodes []lab.Node) (c Collector) {
	for i, n := range nodes {
		o := &output{node: i, folder: filepath.Dir(n.Config().Dir), files: localFiles{}, offsets: map[string]int64{}}
		if _, isRemote := n.(lab.Mirror); isRemote {
			o.files = remoteFiles{n}
		}
		n.WrapCommand(o.direct)
		c = append(c, o)
	}
	return c
}

func (o *output) direct(cmd *exec.Cmd) error {
	if slices.Contains(cmd.Env, variable+"=") { // the user has turned assertions off
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	path := filepath.Join(o.folder, fmt.Sprintf("assertions-%d-%d.jsonl", o.node, len(o.paths)))
	if err := o.files.prepare(cmd, path); err != nil {
		return fmt.Errorf("create the file for assertions: %w", err)
	}
	o.paths, cmd.Env = append(o.paths, path), append(slices.Clip(cmd.Env), variable+"="+path)
	return nil
}

// Collect returns what the nodes have reported since the last call, without secrets. It leaves out the nodes that reported nothing.
func (c Collector) Collect(ctx context.Context, redactor *secret.Redactor) (all []history.NodeAssertions) {
	parsers := make([]parser, len(c))
	var group sync.WaitGroup
	for i, o := range c {
		p := &parsers[i]
		p.result.Node, p.redactor = i, redactor
		group.Go(func() {
			if err := o.read(ctx, p); err != nil {
				p.result.Error = err.Error()
			}
		})
	}
	group.Wait()
	for _, p := range parsers {
		if len(p.result.Reported) > 0 || p.result.Error != "" {
			all = append(all, p.result)
		}
	}
	return all
}

func (o *output) read(ctx context.Context, p *parser) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	sizes, err := o.files.sizes(ctx, o.paths)
	left := int64(maxOutput)
	for i, size := range sizes {
		path := o.paths[i]
		offset := o.offsets[path]
		if size == offset {
			continue
		}
		if size < offset { // another process of the node has truncated it
			offset = 0
		}
		if err := o.files.read(ctx, path, offset, min(size-offset, left), p); err != nil {
			return err
		}
		o.offsets[path] = size - p.dropIncomplete()
		if left -= size - offset; left < 0 {
			return fmt.Errorf("its SDK wrote more than %d MiB in one cycle: send fewer events", maxOutput>>20)
		}
	}
	return err
}

// Discard frees the space of the files on other hosts. Local ones are removed with the folder of the cluster.
func (c Collector) Discard(ctx context.Context) {
	for _, o := range c {
		o.mu.Lock()
		if remote, isRemote := o.files.(remoteFiles); isRemote && len(o.offsets) > 0 {
			_ = remote.run(ctx, nil, `rm -f "$@"`, o.paths...) // the end of the lab removes them too
		}
		o.mu.Unlock()
	}
}
