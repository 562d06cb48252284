package sqlite

import (
	"fmt"
	"strings"
	"testing"

	"zombiezen.com/go/sqlite"
)

// TestParametersGetEachValue binds all pairs of values after each other. A statement must not keep the former one.
func TestParametersGetEachValue(t *testing.T) {
	t.Parallel()
	opened, err := sqlite.OpenConn(":memory:")
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	conn := &connection{Conn: opened, prepared: map[string]*statement{}}
	long := strings.Repeat("a", len(shortText{}.bytes))
	values := []any{nil, "", "a", "ab", "1", 1, long, long + "b", long + "c"}
	for _, first := range values {
		for _, second := range values {
			for _, value := range []any{first, second, first} {
				want := fmt.Sprint(value)
				if text, isText := value.(string); isText {
					want = "'" + text + "'"
				} else if value == nil {
					want = "NULL"
				}
				if got, err := queryAll(conn, scanText, "SELECT quote(?)", value); err != nil || got[0] != want {
					t.Errorf("%#v and %#v: got %v, %v, want %s", first, second, got, err, want)
				}
			}
		}
	}
}
