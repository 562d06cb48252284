package custom

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
)

// separator ends the namespace in a key of the service, which has no namespaces.
const separator = "."

// concurrentReads is the number of keys that are read at once.
const concurrentReads = 16

// Write implements cluster.System. It sends the request once.
func (a *adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if a.service.Write == nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: -1, Body: "the definition has no write"}
	}
	if a.service.ReadAll == nil {
		a.remember(w)
	}
	a.writes.Add(1)
	id := w.Namespace + separator + w.Key
	v := a.service.variables(n)
	v.Key, v.Value = id, w.Value
	result := a.ledger.record("write", id, w.Value, func() cluster.WriteResult { return a.change(ctx, a.service.Write, v, w.Sent) })
	result.ID = id
	return result
}

// remember notes the key of a write for readWritten.
func (a *adapter) remember(w cluster.Write) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.written[w.Namespace] == nil {
		a.written[w.Namespace] = map[string]int{}
	}
	keys := a.written[w.Namespace]
	if _, isKnown := keys[w.Key]; !isKnown {
		keys[w.Key] = len(keys)
	}
}

// Delete implements cluster.System. It sends the request once.
func (a *adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	if a.service.Delete == nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: -1, Body: "the definition has no delete"}
	}
	v := a.service.variables(n)
	v.Key = d.ID
	return a.ledger.record("delete", d.ID, "", func() cluster.WriteResult { return a.change(ctx, a.service.Delete, v, d.Sent) })
}

func (a *adapter) change(ctx context.Context, o *Operation, v variables, sent func()) cluster.WriteResult {
	_, result := a.exchange(ctx, o, v, a.timeout, sent)
	return result
}

func (a *adapter) exchange(ctx context.Context, o *Operation, v variables, timeout time.Duration, sent func()) (answer, cluster.WriteResult) {
	ctx, cancel := withLimit(ctx, cmp.Or(o.Timeout, timeout))
	defer cancel()
	got, err := a.send(ctx, o, v, sent)
	return got, o.outcome(got, err)
}

func (o *Operation) outcome(answer answer, err error) cluster.WriteResult {
	result := cluster.WriteResult{Code: answer.code, Body: answer.message(), Err: err}
	if err != nil {
		if answer.unseen {
			result.Outcome = cluster.Refused
		}
		return result
	}
	switch o.meaning(answer) {
	case notLeader:
		result.Outcome, result.NotLeader = cluster.Refused, true
	case mismatch:
		result.Outcome, result.Mismatch = cluster.Refused, true
	case notFound:
		result.Outcome, result.NotFound = cluster.Refused, true
	case refused:
		result.Outcome = cluster.Refused
	case done:
		version, _ := o.version(answer) // the write is acknowledged even without one
		return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: answer.code, Version: version}
	case unknown:
	}
	return result
}

// Read implements cluster.RowReader.
func (a readingAdapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	ctx, cancel := withLimit(ctx, cmp.Or(a.service.Read.Timeout, a.timeout))
	defer cancel()
	return a.read(ctx, n, id)
}

func (a *adapter) read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	v, o := a.service.variables(n), a.service.Read
	v.Key = id
	answer, err := a.send(ctx, o, v, nil)
	if err != nil {
		return row, false, err
	}
	switch o.meaning(answer) {
	case notFound:
		return row, false, nil
	case done:
		value, err := o.value(answer)
		version, versionErr := o.version(answer)
		return cluster.Row{ID: id, Value: value, Version: version}, true, cmp.Or(err, versionErr)
	default:
		return row, false, answer.problem()
	}
}

// ReadAll implements cluster.System. If the service cannot list its keys, it reads each key that was written.
func (a *adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	rows, pages, err := a.readRows(ctx, n, namespace+separator)
	if err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read %s: %w", n.Label(), err)
	}
	return cluster.NodeContents{Rows: rows, Pages: pages}, nil
}

func (a *adapter) readRows(ctx context.Context, n cluster.NodeConfig, prefix string) (rows []cluster.Row, pages int, err error) {
	if a.service.ReadAll == nil {
		rows, err = a.readWritten(ctx, n, prefix)
		return rows, 1, err
	}
	return a.readPages(ctx, n, prefix)
}

// readWritten reads each key that was written, several at once. As for read_all, only ctx limits the time.
func (a *adapter) readWritten(ctx context.Context, n cluster.NodeConfig, prefix string) ([]cluster.Row, error) {
	a.mu.Lock()
	written := a.written[strings.TrimSuffix(prefix, separator)]
	keys := make([]string, len(written))
	for key, i := range written {
		keys[i] = key
	}
	a.mu.Unlock()
	found := make([]*cluster.Row, len(keys))
	group, limited := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, key := range keys {
		group.Go(func() error {
			row, exists, err := a.readKey(limited, n, prefix+key)
			if err != nil {
				return fmt.Errorf("key %s: %w", key, err)
			}
			if row.Key = key; exists {
				found[i] = &row
			}
			return nil
		})
	}
	err := group.Wait()
	rows := []cluster.Row{}
	for _, row := range found {
		if row != nil {
			rows = append(rows, *row)
		}
	}
	return rows, err
}
