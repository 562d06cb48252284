package oldformat_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/internal/input/oldformat"
)

func TestAnyCallKeepsTheMeaningOfItsRelease(t *testing.T) {
	t.Parallel()
	const atStart = `{"call":"any","n":"2"}`
	for _, c := range []struct{ writer, fault, drawn, want string }{
		{"chaosctl devel (go1.26)", "crash_at(node=any,call=any,n=3)", "null", `{"call":"sync+rename+unlink+truncate"}`},
		{"chaosctl v0.0.0-2026-353e685b", "crash_at(node=any,during=start)", atStart, `{"call":"sync+rename+unlink+truncate","n":"2"}`},
		{"chaosctl devel (go1.26)", "crash_at(node=any,call=sync)", "null", "null"},
		{"chaosctl 0.5.0-dev (go1.26)", "crash_at(node=any,call=any,n=3)", "null", "null"},
		{"chaosctl 0.5.0-dev (go1.26)", "crash_at(node=any,during=start)", atStart, atStart},
	} {
		record := fmt.Appendf(nil, `{"written_by":%q,"fault_windows":[{"fault":%q,"drawn":%s}]}`, c.writer, c.fault, c.drawn)
		if got := oldformat.Migrate(oldformat.Record, record); !strings.Contains(string(got), `"drawn":`+c.want) {
			t.Errorf("got %s, want the drawn parameters %s", got, c.want)
		}
	}
}

func TestMigrationsAddWhatReadersNeed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind      oldformat.Kind
		old, want string
	}{
		{
			oldformat.Record, `{"findings":[{"checker":"catches_up","verdict":"pass"}]}`,
			`{"findings":[{"checker":"catches_up","guarantee":"catches-up","verdict":"pass"}]}`,
		},
		{oldformat.Document, `{"config":{}}`, `{"config":{},"service":{"name":"ai-memory"}}`},
		{oldformat.Document, `{"config":{"system":"etcd"}}`, `{"config":{"system":"etcd"},"service":{"name":"etcd"}}`},
		{
			oldformat.HistoryHeader, `{"crash_lines":[{"line":"the image is malformed"},{"line":"panic"}]}`,
			`{"crash_lines":[{"damage":true,"line":"the image is malformed"},{"line":"panic"}]}`,
		},
		{
			oldformat.Record, `{"findings":[{"checker":"growth","verdict":"fail"}],"written_by":"x"}`,
			`{"findings":[{"checker":"growth","signature":"resource leak","title":"A node's resource usage grows faster than its data",` +
				`"verdict":"fail"}],"written_by":"x"}`,
		},
		{
			oldformat.Record, `{"excuses":[{"reason":"may refuse requests until its restart after disk_error"}]}`,
			`{"excuses":[{"awaits_restart":true,"reason":"may refuse requests until its restart after disk_error"}]}`,
		},
		{oldformat.Document, `{"search":{"heavy":true,"tests_promises":true}}`, `{"search":{"heavy":true}}`},
	} {
		if got := oldformat.Migrate(c.kind, []byte(c.old)); string(got) != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
