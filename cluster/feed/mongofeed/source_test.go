//go:build integration

package mongofeed_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/feed/mongofeed"
	"chaosctl/cluster/systems/mongodb"
	"chaosctl/test/support/stores"
)

// bench is a server, a client that writes to it, and its source.
type bench struct {
	testing.TB
	server *stores.Server
	client *mongo.Client
	source feed.Source
}

func isExcepted(table, column string) bool { return table == "metrics" || column == "meta.seen" }

func forms() map[string][]string {
	return map[string][]string{"standalone": nil, "replica set": {"--replSet=rs0", "--oplogSize=64"}}
}

func newBench(tb testing.TB, flags []string) *bench {
	b := &bench{TB: tb, server: stores.MongoDB(tb, flags...)}
	b.awaitPrimary()
	client, err := mongo.Connect(options.Client().ApplyURI("mongodb://" + b.server.Address + "/?directConnection=true&w=1"))
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { client.Disconnect(context.Background()) })
	b.client = client
	return b
}

func (b *bench) awaitPrimary() {
	stores.Await(b, func(ctx context.Context) error { return mongodb.AwaitPrimary(ctx, b.server.Address, b.server.Address) })
}

func (b *bench) open() {
	source, err := mongofeed.Open(b.Context(), b.server.Server, isExcepted)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(source.Close)
	b.source = source
}

// runIn takes a command in extended JSON.
func (b *bench) runIn(ctx context.Context, database, text string) {
	var command bson.D
	if err := bson.UnmarshalExtJSON([]byte(text), false, &command); err != nil {
		b.Fatalf("%s: %v", text, err)
	}
	if err := b.client.Database(database).RunCommand(ctx, command).Err(); err != nil {
		b.Fatalf("%s: %v", text, err)
	}
}

func (b *bench) check(command string, want ...string) {
	b.Helper()
	b.runIn(b.Context(), "app", command)
	stores.WantChanges(b.TB, b.source, want...)
}

func (b *bench) take() []feed.Change {
	changes, err := b.source.Take(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return changes
}

func (b *bench) fill(collection string, count int) {
	documents := make([]bson.M, count)
	for i := range documents {
		documents[i] = bson.M{"_id": i, "n": 0, "note": strings.Repeat("x", 200)}
	}
	if _, err := b.client.Database("app").Collection(collection).InsertMany(b.Context(), documents); err != nil {
		b.Fatal(err)
	}
}

func update(collection, change string) string {
	return `{"update": "` + collection + `", "updates": [{"q": {"_id": 1}, "u": ` + change + `}]}`
}

// A server takes seconds to start, so the checks share one.
func TestDocumentsAreRows(t *testing.T) {
	t.Parallel()
	for form, flags := range forms() {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, flags)
			b.runIn(t.Context(), "app", `{"insert": "stock", "documents": [{"_id": 1, "n": 5}]}`)
			b.open()
			b.checkValues()
			b.checkCollections()
			b.checkUpdates(flags != nil)
			b.checkAcknowledgedWrites()
			if flags != nil {
				b.checkTransactions()
			}
			b.checkRestart()
			if flags == nil {
				b.checkLimit()
			}
		})
	}
}

func (b *bench) checkValues() {
	b.check(`{"find": "stock"}`)
	b.check(update("stock", `{"$inc": {"n": -1}}`), `stock [_id] {"_id":1,"n":5} -> {"_id":1,"n":4}`)
	b.check(`{"insert": "values", "documents": [{"_id": {"$oid": "65a000000000000000000001"}, "at": {"$date": "2024-01-02T03:04:05.6Z"},
		"cost": {"$numberDecimal": "1.50"}, "long": {"$numberLong": "7"}, "meta": {"seen": 1}, "nan": {"$numberDouble": "NaN"}, "none": []}]}`,
		`values [_id] none -> {"_id":"65a000000000000000000001","at":"2024-01-02T03:04:05.600Z","cost":1.50,"long":7,"meta":{},"nan":"NaN","none":[]}`)
	b.check(`{"update": "values", "updates": [{"q": {}, "u": {"$inc": {"meta.seen": 1}}}]}`)
	b.check(`{"insert": "pairs", "documents": [{"_id": {"a": 1}}]}`, `pairs [_id] none -> {"_id":"#{\"a\":1}"}`)
	b.check(`{"findAndModify": "pairs", "remove": true}`, `pairs [_id] {"_id":"#{\"a\":1}"} -> none`)
	b.check(`{"insert": "metrics", "documents": [{}]}`)
}

func (b *bench) checkCollections() {
	b.check(`{"find": "later"}`)
	b.check(`{"insert": "later", "documents": [{"_id": 1}]}`, `later [_id] none -> {"_id":1}`)
	b.check(`{"create": "view", "viewOn": "later"}`)
	b.check(`{"find": "view"}`)
	b.runIn(b.Context(), "other", `{"insert": "later", "documents": [{"_id": 2}]}`)
	stores.WantChanges(b.TB, b.source, `other.later [_id] none -> {"_id":2}`)
	b.runIn(b.Context(), "other", `{"dropDatabase": 1}`)
	stores.WantChanges(b.TB, b.source, `other.later [_id] {"_id":2} -> none`)
	b.runIn(b.Context(), "admin", `{"renameCollection": "app.later", "to": "app.moved"}`)
	stores.WantChanges(b.TB, b.source, `later [_id] {"_id":1} -> none`, `moved [_id] none -> {"_id":1}`)
	b.check(`{"aggregate": "stock", "pipeline": [{"$out": "moved"}], "cursor": {}}`, `moved [_id] {"_id":1} -> {"_id":1,"n":4}`)
	b.check(`{"aggregate": "stock", "pipeline": [{"$out": "copy"}], "cursor": {}}`, `copy [_id] none -> {"_id":1,"n":4}`)
	b.check(`{"drop": "moved"}`, `moved [_id] {"_id":1,"n":4} -> none`)
}

// checkUpdates takes the truth from the server. The padding makes it prefer a delta to the whole document.
func (b *bench) checkUpdates(hasOplog bool) {
	b.fill("carts", 2)
	b.take()
	padding := `"` + strings.Repeat("x", 200) + `"`
	for _, change := range []string{
		`{"$set": {"items": [` + padding + `, {"n": 1, "note": ` + padding + `}, [1]], "owner.note": ` + padding + `}}`,
		`{"$push": {"items": "b"}, "$inc": {"n": 2}}`,
		`{"$inc": {"items.1.n": 1}, "$set": {"owner.name": "a", "items.2.3": 4}}`,
		`{"$set": {"items.7": 1}}`,
		`[{"$set": {"items": {"$slice": ["$items", 2]}}}]`,
		`{"$unset": {"owner.name": 1}, "$rename": {"n": "total"}}`,
		`{"replaced": true}`,
	} {
		b.runIn(b.Context(), "app", update("carts", change))
		changes := b.take()
		raw, _ := b.client.Database("app").Collection("carts").FindOne(b.Context(), bson.M{"_id": 1}).Raw()
		text, _ := bson.MarshalExtJSON(raw, false, false)
		var stored any
		json.Unmarshal(text, &stored)
		want, _ := json.Marshal(stored)
		if len(changes) != 1 || string(changes[0].New) != string(want) {
			b.Fatalf("%s: got %v, want %s", change, changes, want)
		}
		if hasOplog && changes[0].Transaction == "" {
			b.Errorf("%s: the collection was read again", change)
		}
	}
}

// checkAcknowledgedWrites has a second writer, whose unfinished writes hide later ones from a tailable cursor.
func (b *bench) checkAcknowledgedWrites() {
	ctx, stop := context.WithCancel(b.Context())
	var other sync.WaitGroup
	other.Go(func() {
		for ctx.Err() == nil {
			b.client.Database("app").Collection("metrics").InsertOne(ctx, bson.M{})
		}
	})
	defer other.Wait()
	defer stop()
	for n := range 200 {
		b.check(fmt.Sprintf(`{"update": "stock", "updates": [{"q": {}, "u": {"n": %d}}], "writeConcern": {"w": 1}}`, n+5),
			fmt.Sprintf(`stock [_id] {"_id":1,"n":%d} -> {"_id":1,"n":%d}`, n+4, n+5))
	}
}

func (b *bench) checkTransactions() {
	session, _ := b.client.StartSession()
	defer session.EndSession(b.Context())
	ctx := mongo.NewSessionContext(b.Context(), session)
	for _, end := range []func(context.Context) error{session.AbortTransaction, session.CommitTransaction} {
		session.StartTransaction()
		b.runIn(ctx, "app", `{"insert": "orders", "documents": [{"_id": 1}]}`)
		b.runIn(ctx, "app", update("carts", `{"$set": {"replaced": 1}}`))
		stores.WantChanges(b.TB, b.source)
		if err := end(ctx); err != nil {
			b.Fatal(err)
		}
	}
	b.runIn(b.Context(), "app", update("carts", `{"$inc": {"replaced": 1}}`))
	changes := stores.WantChanges(b.TB, b.source,
		`orders [_id] none -> {"_id":1}`,
		`carts [_id] {"_id":1,"replaced":true} -> {"_id":1,"replaced":1}`,
		`carts [_id] {"_id":1,"replaced":1} -> {"_id":1,"replaced":2}`)
	if len(changes) == 3 && (changes[0].Transaction != changes[1].Transaction || changes[1].Transaction == changes[2].Transaction) {
		b.Errorf("got %v, want one transaction for the first two changes only", changes)
	}
}

func (b *bench) checkRestart() {
	b.runIn(b.Context(), "app", `{"insert": "kept", "documents": [{"_id": 1}], "writeConcern": {"j": true}}`)
	b.server.Restart(b.TB)
	b.awaitPrimary()
	stores.WantChanges(b.TB, b.source, `kept [_id] none -> {"_id":1}`)
}

func (b *bench) checkLimit() {
	stores.Await(b, func(ctx context.Context) error { return b.client.Ping(ctx, nil) })
	b.fill("large", 20_001)
	b.open()
	b.check(`{"insert": "kept", "documents": [{"_id": 2}]}`, `kept [_id] none -> {"_id":2}`)
	b.runIn(b.Context(), "app", update("large", `{"n": 1}`))
	const want = "the collection large has 20001 documents, and the limit without an oplog is 20000"
	if _, err := b.source.Take(b.Context()); err == nil || !strings.Contains(err.Error(), want) {
		b.Errorf("got %v, want %q", err, want)
	}
}

func TestSourceLogsIn(t *testing.T) {
	t.Parallel()
	b := newBench(t, []string{"--auth"})
	b.runIn(t.Context(), "admin", `{"createUser": "ann", "pwd": "orchard", "roles": ["root"]}`)
	if _, err := mongofeed.Open(t.Context(), b.server.Server, isExcepted); err == nil || !strings.Contains(err.Error(), "authentication") {
		t.Errorf("without an account, got %v", err)
	}
	b.server.User = "ann"
	b.server.Password = "orchard"
	b.open()
	stores.WantChanges(t, b.source)
}

func BenchmarkTake(b *testing.B) {
	for form, flags := range forms() {
		s := newBench(b, flags)
		s.fill("small", 100)
		s.fill("large", 20_000)
		s.fill("archive", 80_000)
		b.Run(form+"/open", func(b *testing.B) {
			for b.Loop() {
				s.open()
				s.source.Close()
			}
		})
		s.open()
		for _, collection := range []string{"idle", "small", "large"} {
			b.Run(form+"/"+collection, func(b *testing.B) {
				for b.Loop() {
					if collection != "idle" {
						b.StopTimer()
						s.runIn(b.Context(), "app", update(collection, `{"$inc": {"n": 1}}`))
						b.StartTimer()
					}
					s.take()
				}
			})
		}
	}
}
