package profiler

import (
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
	"chaosctl/metrics/history"
)

func TestTLSIsAGapBetweenDifferentRoles(t *testing.T) {
	var catalog protocol.Catalog
	catalog.Add(new(protocol.Conversation).FromClient([]byte("\x16\x03\x01\x00\x00"))[0])
	var none protocol.Traffic
	total := catalog.Since(none)
	api := history.Role{Name: "api"}
	db := history.Role{Name: "db"}
	if got := hiddenNames(api, db, total, none); len(got) != 1 || !strings.HasPrefix(got[0], "on api → db, TLS hides") {
		t.Errorf("got %q", got)
	}
	if got := hiddenNames(db, db, total, none); len(got) > 0 {
		t.Errorf("between replicas: got %q", got)
	}
	if got := hiddenNames(api, db, total, total); len(got) > 0 {
		t.Errorf("only before the load: got %q", got)
	}
}
