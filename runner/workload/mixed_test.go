package workload

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// rowStore is a FieldStore with a single copy of each row.
type rowStore struct {
	fakeSystem
	rows map[string]cluster.Row // by id; guarded by mu
}

func (*rowStore) Fields() []cluster.Field {
	value := func(s string) func(*rand.Rand) string { return func(*rand.Rand) string { return s } }
	return []cluster.Field{
		{Name: "color", Create: value("red"), Replace: value("white"), Update: value("blue")},
		{Name: "origin", Create: value("here"), Replace: value("here")},
	}
}

func (s *rowStore) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	r := s.fakeSystem.Write(ctx, n, w)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rows[r.ID] = cluster.Row{Key: w.Key, ID: r.ID, Value: w.Value, Fields: w.Fields}
	return r
}

func (s *rowStore) Update(_ context.Context, _ cluster.NodeConfig, u cluster.Update) cluster.WriteResult {
	u.Sent()
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200, ID: u.ID}
}

func (s *rowStore) Read(_ context.Context, _ cluster.NodeConfig, id string) (cluster.Row, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	row, found := s.rows[id]
	return row, found, nil
}

func (*rowStore) ReadAllFields(context.Context, cluster.NodeConfig, string) (cluster.NodeContents, error) {
	return cluster.NodeContents{}, nil
}

func runMixed(t *testing.T, fields []cluster.Field, s cluster.System) []history.Operation {
	t.Helper()
	p, err := newPlan(Options{
		Workload: "mixed", Writes: 3000, Clients: 8, Namespace: "ns", KeyPrefix: "c1", Tag: "seed", Fields: fields, CanRead: fields != nil,
		Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if err != nil {
		t.Fatal(err)
	}
	return run(t, p, s, 8)
}

func TestMixedClientsShareRowsAndMove(t *testing.T) {
	t.Parallel()
	s := &rowStore{fakeSystem: fakeSystem{outcome: cluster.Acknowledged, code: 201}, rows: map[string]cluster.Row{}}
	kinds, nodes, deleted := map[string]int{}, map[int]map[int]int{}, map[string]bool{}
	for _, op := range runMixed(t, s.Fields(), s) {
		kind := op.Kind.String()
		isRow := strings.Contains(op.Hash, "origin=")
		switch {
		case op.Kind == history.Delete:
			deleted[op.Key] = true
		case op.Kind == history.Write && !isRow:
			kind = "update"
		case op.Kind == history.Write && deleted[op.Key]:
			kind = "create again"
		}
		kinds[kind]++
		if nodes[op.Process] == nil {
			nodes[op.Process] = map[int]int{}
		}
		nodes[op.Process][op.Node]++
	}
	for kind, least := range map[string]int{"write": 500, "update": 700, "delete": 150, "create again": 50, "read": 600} {
		if kinds[kind] < least {
			t.Errorf("%d of 3000 operations are of the kind %q, want %d", kinds[kind], kind, least)
		}
	}
	for client, used := range nodes {
		if len(used) < 3 {
			t.Errorf("client %d used the nodes %v only", client, used)
		}
	}
}

func TestMixedWithoutFields(t *testing.T) {
	t.Parallel()
	s := &fakeSystem{outcome: cluster.Acknowledged, code: 201}
	for _, op := range runMixed(t, nil, s) {
		if strings.Contains(op.Hash, "=") {
			t.Fatalf("%+v has fields", op)
		}
	}
	if len(s.deleted) == 0 {
		t.Error("no row was deleted")
	}
}
