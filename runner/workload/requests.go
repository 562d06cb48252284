package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// probe returns the request for a new row.
func (r *rows) probe(c load.Call) load.Request {
	return r.writeProbe(fmt.Sprint(r.prober.probePrefix(), c.Index-len(r.plan.steps)), false)
}

func (r *rows) writeProbe(key string, replaces bool) load.Request {
	if r.hasFields {
		return r.request(r.prober.row(key, replaces))
	}
	return r.request(r.prober.write(key))
}

// request returns the request of a step. If the step needs a row that the clients do not know, it creates one.
func (r *rows) request(s step) load.Request {
	request := load.Request{Key: s.target, Route: s.route}
	if s.namespace != r.plan.Namespace {
		request.Namespace = s.namespace
	}
	var known knownRow
	if s.action != create && s.action != readAll {
		if known = r.known[rowKey{s.namespace, s.target}]; known.id == "" {
			s.action = create
		}
	}
	request.ID = known.id
	switch s.action {
	case readRow:
		return r.readRow(request, s)
	case readAll:
		return r.findRow(request, s)
	case create:
		request.Key, request.Hash = s.key, r.hash(s.value, s.fields)
	case swap:
		request.Expected, request.Hash = history.ContentHash(known.value), r.hash(s.value, s.fields)
	case update:
		if r.env.KeepValue != nil && s.update.Field == cluster.ValueField {
			r.env.KeepValue(s.update.Value)
		}
		request.Hash = history.HashFields(map[string]string{s.update.Field: s.update.Value})
	case remove:
		request.Kind = history.Delete
	}
	request.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
		return load.Result{WriteResult: r.change(ctx, n, s, known, sent)}
	}
	request.Done = func(op history.Operation) { r.remember(s, op) }
	return request
}

// change sends a change once.
func (r *rows) change(ctx context.Context, n cluster.NodeConfig, s step, known knownRow, sent func()) cluster.WriteResult {
	switch s.action {
	case update:
		s.update.ID, s.update.Sent = known.id, sent
		return r.system.(cluster.FieldStore).Update(ctx, n, s.update)
	case swap:
		return r.system.(cluster.Swapper).Swap(ctx, n, cluster.Swap{ID: known.id, Expected: known.value, Value: s.value, Sent: sent})
	case remove:
		return r.system.Delete(ctx, n, cluster.Deletion{ID: known.id, Sent: sent})
	default:
		return r.system.Write(ctx, n, cluster.Write{Namespace: s.namespace, Key: s.key, Value: s.value, Fields: s.fields, Sent: sent})
	}
}

// remember updates the known rows after a change.
func (r *rows) remember(s step, op history.Operation) {
	key := rowKey{s.namespace, op.Key}
	switch {
	case op.Kind == history.Write && op.Outcome == history.OK:
		r.known[key], r.created = knownRow{op.ID, s.value}, append(r.created, key)
	case op.Kind == history.Delete && op.Outcome != history.Refused && r.known[key].id == op.ID:
		delete(r.known, key)
	}
}

// readRow completes the request for one row.
func (r *rows) readRow(request load.Request, s step) load.Request {
	var found *cluster.Row
	request.Kind = history.Read
	request.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
		row, exists, err := r.system.(cluster.RowReader).Read(ctx, n, request.ID)
		switch {
		case err != nil:
			return load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Err: err, NotLeader: errors.Is(err, cluster.ErrNotLeader)}}
		case !exists:
			return readResult(history.Row{})
		}
		found = &row
		return readResult(history.Row{ID: row.ID, Hash: r.hash(row.Value, row.Fields), Version: row.Version})
	}
	request.Done = func(history.Operation) {
		if found != nil {
			r.known[rowKey{s.namespace, s.target}] = knownRow{found.ID, found.Value}
		}
	}
	return request
}

// findRow completes a request that reads all rows of a node and looks for one.
func (r *rows) findRow(request load.Request, s step) load.Request {
	request.Kind = history.Read
	request.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
		o, result := r.env.Observe(ctx, n.Index, s.namespace), readResult(history.Row{})
		for _, row := range o.Rows {
			if row.Key == s.target {
				result = readResult(history.Row{ID: row.ID, Hash: row.Hash}) // the reading has its version
			}
		}
		switch {
		case !o.Readable():
			result.Outcome, result.Body = cluster.Refused, o.Error
		case result.Hash == "" && o.Pages > 1:
			result.Outcome, result.Body = cluster.Refused, "the row may have moved to another page during the read"
		}
		return result
	}
	return request
}

func readResult(row history.Row) load.Result {
	return load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Acknowledged, ID: row.ID, Version: row.Version}, Hash: row.Hash}
}

func (r *rows) hash(value string, fields map[string]string) string {
	if r.env.KeepValue != nil {
		r.env.KeepValue(value)
	}
	return hashRow(value, fields)
}

func hashRow(value string, fields map[string]string) string {
	if fields == nil {
		return history.ContentHash(value)
	}
	all := maps.Clone(fields)
	all[cluster.ValueField] = value
	return history.HashFields(all)
}
