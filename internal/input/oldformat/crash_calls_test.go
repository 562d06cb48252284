package oldformat_test

import (
	"fmt"
	"testing"

	"chaosctl/internal/input/oldformat"
)

func TestAnyCallKeepsTheMeaningOfItsRelease(t *testing.T) {
	atStart := map[string]string{"call": "any", "n": "2"}
	for _, c := range []struct {
		writer, fault string
		drawn         map[string]string
		want          string
	}{
		{"chaosctl devel (go1.26)", "crash_at(node=any,call=any,n=3)", nil, "map[call:sync+rename+unlink+truncate]"},
		{"chaosctl v0.0.0-2026-353e685b", "crash_at(node=any,during=start)", atStart, "map[call:sync+rename+unlink+truncate n:2]"},
		{"chaosctl devel (go1.26)", "crash_at(node=any,call=sync)", nil, "map[]"},
		{"chaosctl 0.5.0-dev (go1.26)", "crash_at(node=any,call=any,n=3)", nil, "map[]"},
		{"chaosctl 0.5.0-dev (go1.26)", "crash_at(node=any,during=start)", atStart, "map[call:any n:2]"},
	} {
		if got := fmt.Sprint(oldformat.Drawn(c.writer, c.fault, c.drawn)); got != c.want {
			t.Errorf("%s of %s: got %s, want %s", c.fault, c.writer, got, c.want)
		}
	}
}
