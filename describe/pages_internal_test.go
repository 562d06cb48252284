package describe

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestCheckPages(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		pages, writes  int
		taken, timeout time.Duration
		want           string
	}{
		{9999, 0, time.Second, 0, "<nil>"},
		{10_000, 20_000, time.Second, time.Minute, "limit of 10000 pages"},
		{1005, 5, 4 * time.Second, 0, "limit of 1005 pages"},
		{1005, 6, 4 * time.Second, 0, "<nil>"},
		{9999, 0, 4 * time.Second, time.Minute, "<nil>"},
	} {
		a := newPager(newSession(compile(&Definition{ReadAll: &Operation{Timeout: test.timeout}}), 0))
		a.writes.Store(int64(test.writes))
		if err := a.checkPages(a.requests.readAll, test.pages, test.taken); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: error %v", test, err)
		}
	}
}
