//go:build integration

package simulation

import (
	"testing"

	"chaosctl/server/internal/store/sqlite"
	"chaosctl/test/support/needs"
)

// TestHistoriesOnSQLite runs some histories on real databases, too.
func TestHistoriesOnSQLite(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	b := backend{
		open: func(path string) closer {
			s, err := sqlite.Open(t.Context(), path, sqlite.Options{Readers: 1})
			if err != nil {
				panic(err)
			}
			return s
		},
		copy: func(from, to string) {
			if err := sqlite.Snapshot(t.Context(), from, to); err != nil {
				panic(err)
			}
		},
	}
	first, count := max(1, *firstFlag), max(20, *seedsFlag/100)
	for seed := first; seed < first+count; seed++ {
		c, steps := Generate(seed)
		twins := make([]*twin, c.Nodes)
		for i := range twins {
			b.dir = t.TempDir()
			twins[i] = &twin{backend: b}
		}
		if err := newCluster(c, twins).run(steps, tracer{}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		for _, twin := range twins {
			twin.close()
		}
	}
}
