//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/server/internal/merge"
)

// view is what clients read from a register of a node for a while.
type view struct {
	node, run int // the node, and which of its runs
	register  string
	value     string // empty if the memory does not exist
	from, to  int64
	changed   int64 // time of the latest change that gave it the value
}

// note adds the views of the items that a transaction or a start of the node makes.
func (n *node) note(changes []change) {
	for _, i := range changes {
		if i.Kind != "" {
			continue
		}
		if i.Details != nil {
			for _, at := range i.Details.Withdrawn {
				n.cluster.withdrawn[at] = true
			}
		}
		content, tags := "", ""
		if i.Memory != nil {
			content, tags = i.Memory.Content, i.Memory.Tags[0]
		}
		n.noteView(i.Name, content, i.Item, merge.Content)
		n.noteView(i.Name+" tags", tags, i.Item, merge.Tags)
	}
}

func (n *node) noteView(register, value string, i merge.Item, f merge.Field) {
	c := n.cluster
	v := view{node: n.index, run: n.run, register: register, value: value, from: c.now, to: never, changed: i.Changed(f)}
	for i := range slices.Backward(c.views) {
		if before := &c.views[i]; before.node == v.node && before.register == register {
			if before.run == v.run && before.value == value {
				before.changed = v.changed
				return
			}
			before.to = c.now
			break
		}
	}
	c.views = append(c.views, v)
}

// checkReads checks that no node shows an older value than one that it acknowledged, or that it showed since it started when
// another node had acknowledged it. A value may go and return before. A node that was away for long gets everything anew.
func (c *cluster) checkReads() error {
	if c.KeepDeleted < time.Hour {
		return nil
	}
	for i, v := range c.views {
		writers := c.writers(v.register, v.value)
		if v.value == "" || len(writers) == 0 {
			continue
		}
		for _, r := range c.requests {
			if c.replacesAll(writers, r, v) && (r.Node%c.Nodes == v.node && r.end < v.to || c.hasShown(c.views[:i], r, v)) {
				return fmt.Errorf("node %d showed %s=%q from %.3f to %.3f ms, which is older than %v %s:\n%s",
					v.node, v.register, v.value, ms(v.from), ms(v.to), r.Step, r.value, c.dump())
			}
		}
	}
	return nil
}

// writers returns the requests that may have given a register a value.
func (c *cluster) writers(register, value string) []*request {
	var writers []*request
	for _, r := range c.requests {
		if w := (write{register, value}); slices.Contains(r.writes, w) || slices.Contains(r.tried, w) {
			writers = append(writers, r)
		}
	}
	return writers
}

// replacesAll reports whether an acknowledged request certainly came after all writers of a view, and no disk has lost it.
func (c *cluster) replacesAll(writers []*request, r *request, v view) bool {
	isFirstPart := r.Verb == Rename || r.Verb == Restore // its copy may still lose
	return r.outcome == acknowledged && !isFirstPart &&
		slices.ContainsFunc(r.writes, func(w write) bool { return w.register == v.register }) &&
		!slices.ContainsFunc(c.losses, func(loss int64) bool { return r.attempted < loss && loss < v.to }) &&
		!slices.ContainsFunc(writers, func(w *request) bool {
			return w == r || !c.precedes(w, r) || w.outcome == refused && w.isNew // a refused new memory stays
		})
}

// hasShown reports whether a node has shown what an acknowledged request wrote. An earlier try that was withdrawn is not
// the acknowledged one.
func (c *cluster) hasShown(earlier []view, r *request, v view) bool {
	return slices.ContainsFunc(earlier, func(e view) bool {
		return e.node == v.node && e.run == v.run && e.register == v.register && e.value != "" && e.to > r.end && !c.isWithdrawnTry(r, e) &&
			slices.Contains(r.writes, write{v.register, e.value}) && len(c.writers(v.register, e.value)) == 1
	})
}

func (c *cluster) isWithdrawnTry(r *request, v view) bool {
	return c.withdrawn[v.changed] && v.changed != r.made[len(r.made)-1].Version()
}
