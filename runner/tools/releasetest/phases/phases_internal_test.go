//go:build integration

package phases

import (
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestParseDatabase(t *testing.T) {
	t.Parallel()
	environ := []string{"HOME=/home/ann", "PGSSLMODE=require", "AI_MEMORY_DB=x", "PATH=/bin"}
	for text, test := range map[string]struct{ url, password string }{
		"postgres://ann@host/db":                           {"postgres://ann@host/db", ""},
		"postgres://ann:se%20cret@host/db":                 {"postgres://ann@host/db", "se cret"},
		"postgresql://host/db?user=ann&password=secret":    {"postgresql://host/db?user=ann", "secret"},
		"postgres://ann:first@host/db?password=secret&a=b": {"postgres://ann@host/db?a=b", "secret"},
	} {
		d, err := ParseDatabase(text, environ)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		want := []string{"HOME=/home/ann", "PGSSLMODE=require"}
		if test.password != "" {
			want = append(want, "PGPASSWORD="+test.password)
		}
		if d.url != test.url || !slices.Equal(d.env, want) {
			t.Errorf("%s: URL %s, environment %q; want %s, %q", text, d.url, d.env, test.url, want)
		}
	}
	for _, text := range []string{"", "host=x password=secret", "mysql://ann:secret@host/db", "postgres://ann:secret@[host/db"} {
		if _, err := ParseDatabase(text, nil); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: error %v, want one without the password", text, err)
		}
	}
}

func TestParseTools(t *testing.T) {
	t.Parallel()
	const handshake = `{"id":1,"jsonrpc":"2.0","result":{"protocolVersion":"2024-11-05"}}` + "\n"
	for name, test := range map[string]struct {
		output string
		want   int
		fails  bool
	}{
		"tools":              {handshake + `{"id":2,"result":{"tools":[{"name":"a"},{"name":"b"}]}}`, 2, false},
		"a tool given twice": {handshake + `{"id":2,"result":{"tools":[{"name":"a"},{"name":"a"}]}}`, 1, false},
		"no tools":           {handshake + `{"id":2,"error":{"code":-32601}}`, 0, false},
		"no handshake":       {`{"id":2,"result":{"tools":[{"name":"a"}]}}`, 0, true},
		"a log":              {"started\n" + handshake, 0, true},
		"nothing":            {"", 0, true},
	} {
		got, err := parseTools([]byte(test.output))
		if got != test.want || (err != nil) != test.fails {
			t.Errorf("%s: %d tools, error %v; want %d", name, got, err, test.want)
		}
	}
}

func TestFindMissing(t *testing.T) {
	t.Parallel()
	acked := map[string]string{"a": "1", "b": "2", "c": "3"}
	rows := []cluster.Row{{Key: "a", Value: "1"}, {Key: "a", Value: "1"}, {Key: "b", Value: "other"}, {Key: "unacknowledged", Value: "3"}}
	if got := findMissing(acked, rows); !slices.Equal(got, []string{"b", "c"}) {
		t.Errorf("%q are missing, want b and c", got)
	}
	if got := findMissing(acked, []cluster.Row{{Key: "a", Value: "1"}, {Key: "b", Value: "2"}, {Key: "c", Value: "3"}}); len(got) != 0 {
		t.Errorf("%q are missing, want none", got)
	}
}
