package owed_test

import (
	"slices"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

func store(nodes, copies int) *history.History {
	return &history.History{Expectations: history.Expectations{Nodes: nodes, Quorum: copies}}
}

// application has the database 0, the front ends 1 and 2, the workers 3 and 4, and the cache 5.
func application() *history.History {
	h := store(6, 1)
	h.Roles = history.Roles{
		{Name: "db", Count: 1, HoldsData: true},
		{Name: "web", Count: 2, Serves: true},
		{Name: "worker", Count: 2},
		{Name: "cache", Count: 1, HoldsData: true, Optional: true},
	}
	return h
}

func manual(h *history.History) *history.History {
	h.Expectations.Guarantees.ManualFailover = true
	return h
}

func sharded(h *history.History) *history.History {
	h.Expectations.Sharded = true
	return h
}

func TestNodes(t *testing.T) {
	type nodes = []int
	for name, test := range map[string]struct {
		cluster *history.History
		state   owed.State
		want    nodes
	}{
		"no fault, no promise":     {manual(store(3, 2)), owed.State{}, nodes{0, 1, 2}},
		"no failover":              {manual(store(3, 2)), owed.State{Absent: nodes{2}}, nil},
		"one of three":             {store(3, 2), owed.State{Absent: nodes{0}}, nodes{1, 2}},
		"two of three":             {store(3, 1), owed.State{Absent: nodes{0, 1}}, nil},
		"two of four":              {store(4, 2), owed.State{Absent: nodes{0, 1}}, nil},
		"two of five":              {store(5, 3), owed.State{Absent: nodes{0, 1}}, nodes{2, 3, 4}},
		"the only node":            {store(1, 1), owed.State{Absent: nodes{0}}, nil},
		"a pair with one copy":     {store(2, 1), owed.State{Absent: nodes{0}}, nodes{1}},
		"a pair with two copies":   {store(2, 2), owed.State{Absent: nodes{0}}, nil},
		"a slow follower":          {store(3, 2), owed.State{Degraded: nodes{2}, Leaders: nodes{0}}, nodes{0, 1}},
		"a slow leader":            {store(3, 2), owed.State{Degraded: nodes{0}, Leaders: nodes{1, 0}}, nil},
		"slow, no leader named":    {store(3, 2), owed.State{Degraded: nodes{2}}, nil},
		"slow, the leader is dead": {store(5, 3), owed.State{Absent: nodes{0}, Degraded: nodes{2}, Leaders: nodes{0}}, nil},
		"slow and dead":            {store(3, 2), owed.State{Absent: nodes{0}, Degraded: nodes{0}}, nodes{1, 2}},
		"one node of shards":       {sharded(store(4, 2)), owed.State{Absent: nodes{0}}, nodes{1, 2, 3}},
		"two nodes of shards":      {sharded(store(6, 2)), owed.State{Absent: nodes{0, 3}}, nil},
		"a slow node of shards":    {sharded(store(6, 2)), owed.State{Degraded: nodes{1}, Leaders: nodes{0}}, nil},
		"the only database":        {application(), owed.State{Absent: nodes{0}}, nil},
		"a slow front end":         {application(), owed.State{Degraded: nodes{1}}, nodes{0, 2, 3, 4, 5}},
		"all workers":              {application(), owed.State{Absent: nodes{3, 4}}, nil},
		"a front end and a worker": {application(), owed.State{Absent: nodes{1, 3}}, nodes{0, 2, 4, 5}},
		"a dead cache":             {manual(application()), owed.State{Absent: nodes{5}}, nodes{0, 1, 2, 3, 4}},
		"a slow cache":             {manual(application()), owed.State{Degraded: nodes{5}}, nodes{0, 1, 2, 3, 4}},
	} {
		if got := owed.Nodes(test.cluster, test.state); !slices.Equal(got, test.want) {
			t.Errorf("%s: nodes %v owe service, want %v", name, got, test.want)
		}
	}
}
