//go:build integration

package redisfeed_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/feed/redisfeed"
	"chaosctl/test/support/stores"
)

const password = "orchard"

// bench is a server, a client that writes to it, and its source.
type bench struct {
	testing.TB
	server *stores.Server
	client *redis.Client
	source feed.Source
}

func isExcepted(table, column string) bool { return table == "store: metrics" || column == "seen" }

func newBench(tb testing.TB, flags ...string) *bench {
	b := &bench{TB: tb, server: stores.Redis(tb, append(flags, "--requirepass", password)...)}
	b.server.Password = password
	b.client = redis.NewClient(&redis.Options{Addr: b.server.Address, Password: password, PoolSize: 1})
	tb.Cleanup(func() { b.client.Close() })
	b.awaitData()
	return b
}

func (b *bench) awaitData() {
	stores.Await(b, func(ctx context.Context) error { return b.client.DBSize(ctx).Err() })
}

func (b *bench) open() {
	source, err := redisfeed.Open(b.Context(), b.server.Server, isExcepted)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(source.Close)
	b.source = source
}

// run takes commands with semicolons between them.
func (b *bench) run(commands string) {
	for command := range strings.SplitSeq(commands, ";") {
		var words []any
		for word := range strings.FieldsSeq(command) {
			words = append(words, word)
		}
		if err := b.client.Do(b.Context(), words...).Err(); err != nil {
			b.Fatalf("%s: %v", command, err)
		}
	}
}

// fill runs a command of Lua for each i up to a count.
func (b *bench) fill(count int, arguments string) {
	script := fmt.Sprintf("for i = 1, %d do redis.call(%s) end return 1", count, arguments)
	if err := b.client.Eval(b.Context(), script, nil).Err(); err != nil {
		b.Fatal(err)
	}
}

func (b *bench) check(commands string, want ...string) {
	b.Helper()
	b.run(commands)
	stores.WantChanges(b.TB, b.source, want...)
}

func TestKeysAreRows(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.run("SET total 1; RPUSH jobs a")
	b.open()
	b.check("GET total")
	b.check("INCR total", `store: total [key] {"key":"total","value":"1"} -> {"key":"total","value":"2"}`)
	b.check("SET order:chaos-c1.7 \xff\x00", `store: order:* [key] none -> {"key":"order:chaos-c1.7","value":"\"\\xff\\x00\""}`)
	b.check("HSET account:a@b.org credit 5 key k seen 1",
		`store: account:* [key] none -> {"credit":"5","field key":"k","key":"account:a@b.org"}`)
	b.check("HSET account:a@b.org seen 2; INCR metrics")
	b.check("HSET stock 17 3", `store: stock [key member] none -> {"key":"stock","member":"17","value":"3"}`)
	b.check("RPUSH jobs b b; LPOP jobs",
		`store: jobs [key member] {"key":"jobs","member":"a","value":"a"} -> none`,
		`store: jobs [key member] none -> {"key":"jobs","member":"b","value":"b"}`,
		`store: jobs [key member] none -> {"key":"jobs","member":"b #2","value":"b"}`)
	b.check("SADD tags {}", `store: tags [key member] none -> {"key":"tags","member":"#{}","value":"{}"}`)
	b.check("ZADD ranks 1.5 x", `store: ranks [key member] none -> {"key":"ranks","member":"x","score":"1.5","value":"x"}`)
	b.check("XADD events * n 1", `store: events [key member] none -> {"key":"events","member":"#{\"n\":\"1\"}","value":"{\"n\":\"1\"}"}`)
	b.check("SET stock none",
		`store: stock [key] none -> {"key":"stock","value":"none"}`,
		`store: stock [key member] {"key":"stock","member":"17","value":"3"} -> none`)
	b.check("MOVE total 3",
		`store: total [key] {"key":"total","value":"2"} -> none`,
		`store: total [database key] none -> {"database":"3","key":"total","value":"2"}`)
}

func TestKeysThatExpireAreNoRows(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.open()
	b.check("SET cache 1 EX 600")
	b.check("SET lock 1", `store: lock [key] none -> {"key":"lock","value":"1"}`)
	b.check("EXPIRE lock 600", `store: lock [key] {"key":"lock","value":"1"} -> none`)
	b.check("PERSIST cache", `store: cache [key] none -> {"key":"cache","value":"1"}`)
}

func TestSourceSurvivesTheLossOfItsReports(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.run("SET kept 1")
	b.open()
	b.check("CLIENT KILL TYPE normal; SET one 1", `store: one [key] none -> {"key":"one","value":"1"}`)
	b.run("SET two 2")
	b.server.Kill()
	if _, err := b.source.Take(t.Context()); err == nil {
		t.Error("a dead server gave no error")
	}
	b.server.Restart(t)
	b.awaitData()
	b.check("DEL one", `store: one [key] {"key":"one","value":"1"} -> none`, `store: two [key] none -> {"key":"two","value":"2"}`)
	b.check("FLUSHALL", `store: kept [key] {"key":"kept","value":"1"} -> none`, `store: two [key] {"key":"two","value":"2"} -> none`)
}

func TestTakeHasEachAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	b := newBench(t, "--appendfsync", "no")
	b.open()
	wantCount := func(want int) {
		if changes, err := b.source.Take(t.Context()); err != nil || len(changes) != want {
			t.Fatalf("got %d changes and %v, want %d", len(changes), err, want)
		}
	}
	for range 1000 {
		b.run("INCR total")
		wantCount(1)
	}
	b.fill(20_000, "'SET', 'item:' .. i, i") // The push exceeds the buffer of the library.
	wantCount(20_000)
}

func TestReplicaHasNoChanges(t *testing.T) {
	t.Parallel()
	b := newBench(t, "--replica-read-only", "no")
	unreachable := stores.Redis(t)
	unreachable.Kill()
	b.run("REPLICAOF " + strings.Replace(unreachable.Address, ":", " ", 1))
	b.open()
	b.check("SET total 1")
}

func TestLimitsAreRefused(t *testing.T) {
	t.Parallel()
	b := newBench(t, "--appendonly", "no")
	for arguments, want := range map[string]string{
		"'SET', 'item:' .. i, i":     "it has 100001 keys, and the limit is 100000",
		"'RPUSH', 'jobs:17', 'same'": "the list jobs:* exceeds the limit of 10000 members",
		"'HSET', 'stock', i, i":      "the hash stock exceeds the limit of 10000 members",
	} {
		b.run("FLUSHALL")
		b.fill(100_001, arguments)
		if _, err := redisfeed.Open(t.Context(), b.server.Server, isExcepted); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func BenchmarkTake(b *testing.B) {
	s := newBench(b, "--appendonly", "no")
	s.fill(99_000, "'HSET', 'item:' .. i, 'count', i")
	s.fill(9_000, "'ZADD', 'ranks', i, i")
	b.Run("open", func(b *testing.B) {
		for b.Loop() {
			s.open()
			s.source.Close()
		}
	})
	s.open()
	for name, command := range map[string]string{"idle": "", "key": "HINCRBY item:1 count 1", "collection": "ZINCRBY ranks 1 1"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if command != "" {
					s.run(command)
				}
				if _, err := s.source.Take(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
