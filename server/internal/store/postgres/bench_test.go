//go:build integration

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store/storetest"
	testserver "chaosctl/test/support/postgres"
)

// startServer starts a server that does not sync to the disk. To measure another one, set POSTGRES_TEST_SERVER to the URL of its
// database postgres.
func startServer(b *testing.B) {
	b.Helper()
	if os.Getenv(serverEnv) == "" {
		b.Setenv(serverEnv, testserver.Start(b).URL("postgres"))
	}
}

func benchMemory(title string) memory.Memory {
	m := newMemory(title)
	m.ID, m.Tags, m.Metadata = memory.NewID(), []string{"a", "b"}, []byte(`{"agent_id":"bench"}`)
	for i := range 40 {
		m.Content += fmt.Sprint(" w", (len(title)*i+int(title[len(title)-1]))%5000)
	}
	return m
}

// BenchmarkCreate creates memories from several goroutines.
func BenchmarkCreate(b *testing.B) {
	startServer(b)
	for _, writers := range []int{1, 8, 64} {
		b.Run(fmt.Sprintf("writers=%d", writers), func(b *testing.B) {
			s := open(b, databaseFor(b, b.TempDir()))
			defer s.Close()
			var next atomic.Int64
			var all sync.WaitGroup
			b.ResetTimer()
			for range writers {
				all.Go(func() {
					for n := next.Add(1); n <= int64(b.N); n = next.Add(1) {
						m := benchMemory(fmt.Sprint("write ", n))
						if _, err := storetest.Create(context.Background(), s, m); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "writes/s")
		})
	}
}

// BenchmarkMerge merges memories of another node, some in each transaction.
func BenchmarkMerge(b *testing.B) {
	startServer(b)
	for _, size := range []int{16, 512} {
		b.Run(fmt.Sprintf("size=%d", size), func(b *testing.B) {
			s := open(b, databaseFor(b, b.TempDir()))
			defer s.Close()
			items := make([]merge.Item, b.N)
			for i := range items {
				m := benchMemory(fmt.Sprint("write ", i))
				key := merge.Key{Namespace: m.Namespace, Name: m.Title}
				items[i] = merge.Item{Key: key, Life: merge.Nanos(m.UpdatedAt), ID: m.ID, Memory: &m, Origin: merge.Origin{Epoch: 1, Seq: int64(i + 1)}}
			}
			b.ResetTimer()
			for batch := range slices.Chunk(items, size) {
				err := s.Update(func(tx replication.Tx) error {
					if err := tx.(replication.Prefetcher).Prefetch(batch...); err != nil {
						return err
					}
					for _, i := range batch {
						if _, err := merge.Apply(tx, i); err != nil {
							return err
						}
					}
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "writes/s")
		})
	}
}
