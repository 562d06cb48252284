package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
	"chaosctl/runner/assertions"
	"chaosctl/runner/cycle/behaviour"
)

// inspectedState is the part of an inspector that outlives a cycle.
type inspectedState struct {
	assertions  assertions.Collector
	lastResults []history.NodeAssertions // of the last attempt
	files       map[int][]string         // by node, at the last compareFiles
}

// inspector collects the evidence that clients cannot see: the assertions inside the nodes, and their files.
type inspector struct {
	scope
	logs       *logScanner
	isAttached bool

	*inspectedState
	ignoresAssertions bool
}

// watchAssertions tells the nodes where to report their assertions. Call it before their first start. It leaves an existing service alone,
// because chaosctl must not change its environment.
func (in *inspector) watchAssertions() {
	if !in.isAttached && !in.ignoresAssertions {
		in.assertions = assertions.Watch(in.nodes.all())
	}
}

// collectAssertions puts the results of the assertions into the history. Call it before the nodes are killed, which could break some.
func (in *inspector) collectAssertions(ctx context.Context) {
	var results []history.NodeAssertions
	if in.plan.isRetryOnCluster() { // the last attempt leaves no record, and a process reports each result only once
		results = in.lastResults
	}
	results = append(results, in.assertions.Collect(context.WithoutCancel(ctx), in.plan.Redactor)...)
	in.lastResults = results
	in.rec.history.Assertions = results
}

// compareFiles records the kinds of files that the nodes have created or removed since the last call, as by a rotation or a snapshot.
func (in *inspector) compareFiles() {
	if !in.plan.Policy.CollectsBehaviours || in.isAttached {
		return
	}
	for node, config := range in.nodes.configs() {
		now := behaviour.ListFiles(config.Dir)
		if before, isKnown := in.files[node]; isKnown {
			in.rec.reached.AddFileChanges(before, now)
		}
		in.files[node] = now
	}
}

// stopNodes kills the nodes and looks for damage in their stored data and for crashes in their logs.
func (in *inspector) stopNodes(ctx context.Context) error {
	in.assertions.Discard(ctx)
	for i, n := range in.nodes.all() {
		if _, isRemote := n.(lab.Mirror); isRemote && in.nodes.wasReady {
			_ = in.logs.scan(i, n) // while its folder can still take a write; the scan below reports errors
		}
	}
	if store, ok := in.plan.Server.(cluster.Inspector); ok && in.nodes.wasReady {
		in.checkIntegrity(ctx, store)
	}
	err := in.nodes.cluster.Close(ctx)
	if err != nil || !in.nodes.wasReady {
		return err
	}
	for i, n := range in.nodes.all() {
		if err := in.logs.scan(i, n); err != nil {
			return fmt.Errorf("read the log of %s: %w", in.nodes.label(i), err)
		}
	}
	return nil
}

// checkIntegrity kills every node and checks its stored data as soon as it has ended, in parallel. Data of an unknown kind is not
// checked; data that the host cannot read says nothing about the system.
func (in *inspector) checkIntegrity(ctx context.Context, store cluster.Inspector) {
	nodes := in.nodes.all()
	problems := make([][]string, len(nodes))
	errs := make([]error, len(nodes))
	var checks sync.WaitGroup
	for i, n := range nodes {
		checks.Go(func() { problems[i], errs[i] = killAndCheck(ctx, store, n) })
	}
	checks.Wait()
	for i := range nodes {
		switch {
		case errors.Is(errs[i], cluster.ErrUnknownStore):
		case errs[i] != nil && slices.Contains(in.rec.history.CorruptedNodes(), i): // damage can cause any error
		case errs[i] != nil:
			in.rec.hostFailed("cannot check the data of %s: %v", in.nodes.label(i), errs[i])
		case len(problems[i]) > 0:
			in.rec.history.Integrity = append(in.rec.history.Integrity, history.IntegrityCheck{Node: i, Detail: problems[i][0]})
		default:
			in.rec.history.Integrity = append(in.rec.history.Integrity, history.IntegrityCheck{Node: i, OK: true})
		}
	}
}

func killAndCheck(ctx context.Context, store cluster.Inspector, n lab.Node) (problems []string, err error) {
	if err := n.Kill(ctx); err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // a large database takes long
	if err := fetchFiles(ctx, n); err != nil {
		return nil, err
	}
	return store.Integrity(ctx, n.Config())
}

// fetchFiles lets an adapter read the files of a node, wherever that is.
func fetchFiles(ctx context.Context, n lab.Node) error {
	if mirror, ok := n.(lab.Mirror); ok {
		return mirror.FetchFiles(ctx)
	}
	return nil
}
