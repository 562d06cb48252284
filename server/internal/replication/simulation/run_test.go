//go:build integration

package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

const (
	connectTime = 5 * time.Millisecond // of a new cluster
	restartTime = 10 * time.Millisecond
)

// Run executes a history, lets the cluster recover, and returns what went wrong.
func Run(c Config, steps []Step) error { return run(c, steps, tracer{}) }

// tracer logs what happens. The zero tracer logs nothing.
type tracer struct {
	log      func(format string, args ...any)
	messages bool // also log all messages
}

func run(c Config, steps []Step, t tracer) error { return newCluster(c, nil).run(steps, t) }

func (c *cluster) run(steps []Step, t tracer) error {
	c.trace = t
	if len(steps) == 0 || steps[0].At < 0 {
		c.runUntil(int64(connectTime))
	}
	for i, step := range steps {
		if step.At < 0 {
			c.settle()
		} else {
			c.runUntil(int64(step.At))
		}
		c.step(i, step)
	}
	c.settle()
	if len(c.stuck) > 0 {
		return fmt.Errorf("%v was not answered:\n%s", c.stuck[0].Step, c.dump())
	}
	if len(c.needless) > 0 {
		return fmt.Errorf("%v was refused although enough nodes had it, and no disk was lost:\n%s", c.needless[0].Step, c.dump())
	}
	if err := c.recover(); err != nil {
		return err
	}
	if err := c.check(); err != nil {
		return err
	}
	if err := c.checkIDs(); err != nil {
		return err
	}
	if err := c.checkUpdates(); err != nil {
		return err
	}
	if err := c.checkReads(); err != nil {
		return err
	}
	if err := c.checkRepairs(steps); err != nil {
		return err
	}
	return c.probe(steps)
}

// checkRepairs checks that the change logs alone made the nodes equal. Comparisons may repair what is left of refused
// writes and of failures of disks only. They may also find what a slow node is about to send.
func (c *cluster) checkRepairs(steps []Step) error {
	isSlow := slices.ContainsFunc(steps, func(s Step) bool { return s.Verb == Slow || s.Verb == Busy })
	if isSlow || c.KeepDeleted < time.Hour || len(c.losses) > 0 || c.failed || slices.ContainsFunc(c.requests, func(r *request) bool { return r.outcome == refused }) {
		return nil
	}
	for _, n := range c.nodes {
		if repaired := n.core.Status(n.time()).Repaired; repaired > 0 {
			return fmt.Errorf("node %d had to repair %d items:\n%s", n.index, repaired, c.dump())
		}
	}
	return nil
}

// probe checks that every node of a healthy cluster acknowledges a write.
func (c *cluster) probe(steps []Step) error {
	if c.Seed%4 != 0 { // it takes a quarter of the time
		return nil
	}
	pause := 50 * time.Millisecond // for nodes that have just restarted
	if slices.ContainsFunc(steps, func(s Step) bool { return s.Verb == Busy || s.Verb == Slow }) {
		pause += longestDelay // some transactions or messages are still delayed
	}
	c.runUntil(c.now + int64(pause))
	for _, n := range c.nodes {
		r := &request{Step: Step{Node: n.index, Verb: Create}, value: "probe"}
		if c.start(n, r); r.outcome == pending {
			c.settle()
		}
		if r.outcome != acknowledged {
			return fmt.Errorf("node %d does not acknowledge writes after all faults ended: %v\n%s", n.index, r.outcome, c.dump())
		}
	}
	return nil
}

// settle runs until all requests are answered.
func (c *cluster) settle() {
	for c.open > 0 && len(c.events) > 0 {
		c.runUntil(c.events[0].at)
	}
}

func (c *cluster) log(format string, args ...any) {
	if c.trace.log != nil {
		c.trace.log("%9v "+format, append([]any{time.Duration(c.now).Round(time.Microsecond)}, args...)...)
	}
}

func (c *cluster) step(index int, s Step) {
	n := c.nodes[s.Node%c.Nodes]
	pause := time.Duration(s.Argument) * time.Millisecond
	if s.Verb.isRequest() {
		c.start(n, &request{Step: s, value: fmt.Sprint("v", index+1), id: c.ids[s.Argument]})
		return
	}
	c.log("%v", s)
	switch s.Verb {
	case Crash:
		n.restart(pause)
	case Wipe:
		n.stop()
		n.disk = disk{node: n, twin: n.disk.twin}
		n.disk.twin.wipe()
		n.noteDiskLoss()
		n.restart(pause)
	case Save:
		n.disk.save()
	case Revert:
		if n.disk.saved != nil {
			n.stop()
			n.disk.image = n.disk.saved.clone()
			n.disk.twin.revert()
			n.noteDiskLoss()
			n.restart(pause)
		}
	case Pause:
		if n.core != nil && n.pausedUntil <= c.now {
			n.pause(pause)
		}
	case Isolate:
		n.isolated = true
	case Deafen:
		n.deaf = append(n.deaf, s.Argument%c.Nodes)
	case Connect:
		n.connect()
	case Break:
		for _, l := range slices.Clone(c.links) {
			if l.ends[0].node == n || l.ends[1].node == n {
				l.reset(0)
				l.reset(1)
			}
		}
	case Clock:
		n.ahead = int64(pause)
	case Reject:
		n.rejected = append(n.rejected, titles[s.Argument])
	case Accept:
		n.accept()
	case Slow:
		n.slow = pause
	case Busy:
		n.busy = pause
	case Fail:
		n.disk.fails, c.failed = true, true
	case Collect:
		n.collect()
	case Sleep:
		c.runUntil(c.now + int64(pause))
	}
}

// collect removes expired memories. No history lasts until one expires.
func (n *node) collect() {
	if n.core == nil || n.cluster.now < n.pausedUntil {
		return
	}
	now, reliable := n.core.ClusterTime(n.time())
	if !reliable {
		return
	}
	_ = n.disk.Update(func(tx replication.Tx) error {
		for _, i := range slices.Clone(n.disk.image.items) {
			if i.Memory == nil || memory.Instant(*i.Memory.ExpiresAt).UnixNano() > now {
				continue
			}
			if err := tx.Put(merge.Expire(i.Item)); err != nil {
				return err
			}
		}
		return nil
	})
	n.sync(func() {})
}

func (n *node) restart(after time.Duration) {
	n.stop()
	run := n.run
	n.cluster.after(after+restartTime, func() {
		if n.core == nil && n.run == run {
			n.start()
		}
	})
}

func (n *node) connect() {
	n.isolated, n.deaf = false, nil
	for _, other := range n.cluster.nodes {
		other.deaf = slices.DeleteFunc(other.deaf, func(i int) bool { return i == n.index })
	}
	for _, l := range n.cluster.links {
		if l.ends[0].node == n || l.ends[1].node == n {
			l.release()
		}
	}
}

// accept ends Reject. The node restarts, as with a newer version.
func (n *node) accept() {
	if len(n.rejected) > 0 {
		n.rejected = nil
		n.restart(0)
	}
}

// validate stands in for merge.Validate, which checks what no history changes.
func (n *node) validate(i merge.Item) error {
	hasMemory := i.Memory != nil || i.Details != nil && i.Details.Removed != nil
	if hasMemory && slices.Contains(n.rejected, i.Name) {
		return fmt.Errorf("title %q is rejected", i.Name)
	}
	return nil
}

func (c *cluster) start(n *node, r *request) {
	c.requests = append(c.requests, r)
	r.start, r.end = c.now, never
	if n.core == nil {
		r.outcome = failed
		c.log("%v: connection refused", r.Step)
		return
	}
	c.open++
	n.when(20*time.Microsecond, func() {
		r.number = n.core.Begin(n.time())
		n.attempt(r)
	})
	c.after(answerTime, func() { n.giveUp(r) })
}

// giveUp ends a request that the node did not answer, which it may do only after a pause.
func (n *node) giveUp(r *request) {
	if r.outcome == pending && n.cluster.now > n.pausedUntil+int64(answerTime) {
		n.cluster.stuck = append(n.cluster.stuck, r)
	}
	n.cluster.finish(r, unknown)
}

// attempt runs the transaction of a request.
func (n *node) attempt(r *request) {
	r.attempted = n.cluster.now
	err := n.try(r)
	if err == nil || errors.Is(err, errDisk) { // peers get the changes before the commit
		r.made = append(r.made, n.disk.transaction.changes...)
	}
	if err != nil {
		n.core.Cancel(r.number)
		r.failed = err
		if len(r.tried) > 0 || errors.Is(err, errDisk) { // a former try may have taken effect until the request of another client
			n.cluster.finish(r, unknown)
		} else {
			n.cluster.finish(r, failed)
		}
		return
	}
	n.sync(func() {})
}

// decided is called with the outcome of a request.
func (n *node) decided(d replication.Decision) {
	for _, r := range n.cluster.requests {
		if r.Node%n.cluster.Nodes != n.index || r.number != d.Write || r.outcome != pending {
			continue
		}
		switch d.Status {
		case replication.Retry:
			n.cluster.log("%v: again", r.Step)
			r.tries++ // nodes that write the same item need different pauses
			n.when(time.Duration(n.cluster.random.IntN(200*r.tries))*time.Microsecond, func() { n.attempt(r) })
		case replication.Acknowledged:
			n.cluster.finish(r, acknowledged)
		case replication.Refused:
			n.cluster.finish(r, refused)
			n.noteRefusal(r)
			if r.isNew {
				n.createRefused(r)
			}
		default:
			n.cluster.finish(r, unknown)
		}
	}
}

func (c *cluster) finish(r *request, o outcome) {
	if r.outcome != pending {
		return
	}
	c.open--
	r.outcome, r.end = o, c.now
	if r.firstPart != nil && o != acknowledged { // the client gets one answer for both
		r.firstPart.outcome, r.firstPart.end = unknown, c.now
	}
	c.log("%v %s: %v %v", r.Step, r.value, o, r.failed)
	if o == acknowledged && (r.Verb == Rename && c.Writes > 1 || r.Verb == Restore) {
		second := &request{Step: r.Step, firstPart: r, value: r.value + "b", id: r.id, move: r.move, archived: r.archived, restored: r.restored}
		second.Verb, second.move.Quorum = finishRename, merge.QuorumOf(c.Writes, c.Nodes)
		if r.Verb == Restore {
			second.Verb = finishRestore
		}
		c.start(c.nodes[r.Node%c.Nodes], second)
	}
	if o == acknowledged && r.Verb != Delete && r.Verb != Forget {
		for _, w := range r.writes {
			if title := slices.Index(titles[:], w.register); title >= 0 && w.value != "" {
				c.ids[title] = r.id
			}
		}
	}
}

func (o outcome) String() string {
	return [...]string{"pending", "acknowledged", "unknown", "refused", "failed"}[o]
}

// recoverTime is how long a healed cluster may take to agree.
const recoverTime = 2 * time.Second

// recover ends all faults and waits until all nodes have the same items and acknowledge writes.
func (c *cluster) recover() error {
	c.log("recover")
	for _, n := range c.nodes {
		n.connect()
		n.accept()
		n.slow, n.busy, n.disk.fails = 0, 0, false
	}
	limit := c.now + int64(recoverTime)
	for !c.agree() {
		if c.now > limit {
			return fmt.Errorf("nodes differ %v after all faults ended:\n%s", recoverTime, c.dump())
		}
		c.runUntil(c.now + int64(5*time.Millisecond))
	}
	return nil
}

// agree reports whether all nodes are up, connected, and have the same items.
func (c *cluster) agree() bool {
	first := &c.nodes[0].disk.image
	for _, n := range c.nodes {
		if n.core == nil || c.now < n.pausedUntil || n.core.Status(n.time()).Waiting > 0 || len(n.disk.image.quarantine) > 0 || !sameItems(first, &n.disk.image) {
			return false
		}
	}
	return true
}

func sameItems(a, b *image) bool {
	if len(a.items) != len(b.items) {
		return false
	}
	for _, c := range a.items {
		if at := b.find(c.Key); at < 0 || !merge.Equal(c.Item, b.items[at].Item) {
			return false
		}
	}
	return true
}
