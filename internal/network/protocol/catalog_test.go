package protocol_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func TestCatalogMergesValues(t *testing.T) {
	words := strings.Fields("one two three four five six seven eight nine ten")
	for _, test := range []struct {
		protocol, pattern string
		words, entries    int
	}{
		{protocol.HTTP, "GET /plans/*/price", 3, 1},
		{protocol.HTTP, "POST /jobs/*", 2, 2},
		{protocol.HTTP, "GET /kv/*", 10, 1},
		{protocol.HTTP, "POST /*", 10, 10},
		{protocol.HTTP, "POST /api/v1/*", 10, 10},
		{protocol.Redis, "GET *", 10, 1},
		{protocol.Redis, "EXEC after HSET cart:*:items", 10, 1},
		{protocol.Redis, "EVALSHA *", 10, 10},
		{protocol.PostgreSQL, "LISTEN *", 10, 1},
		{protocol.PostgreSQL, "UPDATE *", 10, 10},
		{protocol.GRPC, "/shop.Orders/*", 10, 10},
	} {
		var catalog protocol.Catalog
		for _, word := range words[:test.words] {
			catalog.Add(protocol.Request{Name: strings.ReplaceAll(test.pattern, "*", word), Protocol: test.protocol, IsRead: true})
		}
		entries := catalog.Entries()
		if len(entries) != test.entries {
			t.Fatalf("%s: got %v", test.pattern, entries)
		}
		merged := protocol.Entry{Name: test.pattern, Protocol: test.protocol, Count: test.words, IsRead: true}
		unseen := catalog.Name(strings.ReplaceAll(test.pattern, "*", "unseen"))
		if test.entries == 1 && (entries[0] != merged || unseen != test.pattern) {
			t.Errorf("%s: got %v, and the name %q", test.pattern, entries, unseen)
		}
	}
}

func TestCatalogMergesNestedValues(t *testing.T) {
	var catalog protocol.Catalog
	for _, path := range strings.Fields("red/items/ant red/items/bee red/items/cat blue/items/dog green/items/eel") {
		catalog.Add(protocol.Request{Name: "GET /teams/" + path, Protocol: protocol.HTTP})
	}
	if got := catalog.Entries(); len(got) != 1 || got[0].Name != "GET /teams/*/items/*" {
		t.Errorf("got %v", got)
	}
}

func TestCatalogKeepsRoutesApart(t *testing.T) {
	var catalog protocol.Catalog
	for _, word := range strings.Fields("authorize red capture green blue refund") {
		catalog.Add(protocol.Request{Name: "POST /payments/" + word, Protocol: protocol.HTTP})
	}
	var got []string
	for _, e := range catalog.Entries() {
		got = append(got, strings.TrimPrefix(e.Name, "POST /payments/"))
	}
	if strings.Join(got, " ") != "* authorize capture refund" {
		t.Errorf("got %q", got)
	}
}

func TestFullCatalogCountsTheRestTogether(t *testing.T) {
	var catalog protocol.Catalog
	for i := range 5000 {
		catalog.Add(protocol.Request{Name: fmt.Sprint("UPDATE t", i), Protocol: protocol.MySQL})
	}
	if got := catalog.Entries(); len(got) != 4097 || got[0].Name != "*" || got[0].Count != 904 {
		t.Errorf("got %d entries, beginning with %v", len(got), got[0])
	}
}

func TestMigrationsLeaveRoomForTheLoad(t *testing.T) {
	var catalog protocol.Catalog
	for table := range 200 {
		for _, verb := range []string{"CREATE TABLE", "ALTER TABLE", "CREATE INDEX", "UPDATE", "SELECT FROM"} {
			name := fmt.Sprint(verb, " t", table)
			catalog.Add(protocol.Request{Name: "PREPARE " + name, Protocol: protocol.PostgreSQL})
			catalog.Add(protocol.Request{Name: name, Protocol: protocol.PostgreSQL})
		}
	}
	beforeLoad := catalog.Since(protocol.Traffic{})
	catalog.Add(protocol.Request{Name: "INSERT INTO orders", Protocol: protocol.PostgreSQL})
	if got := catalog.Since(beforeLoad); len(got.Entries) != 1 || got.Entries[0].Name != "INSERT INTO orders" {
		t.Errorf("got %+v", got)
	}
}
