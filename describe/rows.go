package describe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/wait"
)

// separator ends the namespace in a key of the service, which has no namespaces.
const separator = "."

// concurrentReads is the number of keys that are read at once.
const concurrentReads = 16

// rowStore writes and reads the keys of a service.
type rowStore struct {
	*session

	pager *pager
	// readKey reads one key, for services that cannot list their keys.
	readKey func(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error)

	mu      sync.Mutex                // guards written
	written map[string]map[string]int // by namespace, the keys and their order, for services that cannot list their keys
}

func newRowStore(s *session) *rowStore {
	store := &rowStore{session: s, pager: newPager(s), written: map[string]map[string]int{}}
	store.readKey = store.read
	return store
}

// Write implements cluster.System. It sends the request once.
func (s *rowStore) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if s.requests.write == nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: -1, Body: "the description has no write"}
	}
	if s.requests.readAll == nil {
		s.remember(w)
	}
	s.pager.writes.Add(1)
	id := w.Namespace + separator + w.Key
	v := s.variables(n)
	v.Key = id
	v.Value = w.Value
	result := s.ledger.record("write", id, w.Value, func() cluster.WriteResult { return s.sendWrite(ctx, v, w.Sent) })
	result.ID = id
	return result
}

// remember notes the key of a write for readWritten.
func (s *rowStore) remember(w cluster.Write) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.written[w.Namespace] == nil {
		s.written[w.Namespace] = map[string]int{}
	}
	keys := s.written[w.Namespace]
	if _, isKnown := keys[w.Key]; !isKnown {
		keys[w.Key] = len(keys)
	}
}

// Delete implements cluster.System. It sends the request once.
func (s *rowStore) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	if s.requests.delete == nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: -1, Body: "the description has no delete"}
	}
	v := s.variables(n)
	v.Key = d.ID
	return s.ledger.record("delete", d.ID, "", func() cluster.WriteResult { return s.change(ctx, s.requests.delete, v, d.Sent) })
}

// Read implements cluster.RowReader.
func (a readingAdapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	ctx, cancel := wait.ResponseTimeout(ctx, cmp.Or(a.requests.read.Timeout(), a.timeout))
	defer cancel()
	return a.read(ctx, n, id)
}

func (s *rowStore) read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	v := s.variables(n)
	v.Key = id
	got := s.do(ctx, s.requests.read, request.Call{Variables: v})
	if got.Result.NotFound {
		return row, false, nil
	}
	if !got.IsOK() {
		return row, false, got.Err()
	}
	value, err := got.Value(ctx)
	version, versionErr := got.Version(ctx, got.Text)
	return cluster.Row{ID: id, Value: value, Version: version}, true, cmp.Or(err, versionErr)
}

// ReadAll implements cluster.System. If the service cannot list its keys, it reads each key that was written.
func (s *rowStore) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	rows, pages, err := s.readRows(ctx, n, namespace+separator)
	if err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read %s: %w", n.Label(), err)
	}
	return cluster.NodeContents{Rows: rows, Pages: pages}, nil
}

func (s *rowStore) readRows(ctx context.Context, n cluster.NodeConfig, prefix string) (rows []cluster.Row, pages int, err error) {
	if s.requests.readAll == nil {
		rows, err = s.readWritten(ctx, n, prefix)
		return rows, 1, err
	}
	return s.pager.readPages(ctx, n, prefix)
}

// readWritten reads each key that was written, several at once. As for read_all, only ctx limits the time.
func (s *rowStore) readWritten(ctx context.Context, n cluster.NodeConfig, prefix string) ([]cluster.Row, error) {
	s.mu.Lock()
	written := s.written[strings.TrimSuffix(prefix, separator)]
	keys := make([]string, len(written))
	for key, i := range written {
		keys[i] = key
	}
	s.mu.Unlock()
	found := make([]*cluster.Row, len(keys))
	group, limited := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, key := range keys {
		group.Go(func() error {
			row, exists, err := s.readKey(limited, n, prefix+key)
			if err != nil {
				return fmt.Errorf("key %s: %w", key, err)
			}
			row.Key = key
			if exists {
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

// listKeys returns the keys of a node that begin with a prefix.
func (s *rowStore) listKeys(ctx context.Context, n cluster.NodeConfig, prefix string) (ids []string, err error) {
	prefixes := []string{prefix}
	if s.requests.readAll == nil {
		s.mu.Lock()
		prefixes = nil
		for namespace := range s.written {
			if strings.HasPrefix(namespace, prefix) {
				prefixes = append(prefixes, namespace+separator)
			}
		}
		s.mu.Unlock()
	}
	for _, prefix := range prefixes {
		rows, _, err := s.readRows(ctx, n, prefix)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
	}
	return ids, nil
}

// forgetKeys drops the written keys of the namespaces with a prefix.
func (s *rowStore) forgetKeys(prefix string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.written, func(namespace string, _ map[string]int) bool { return strings.HasPrefix(namespace, prefix) })
}
