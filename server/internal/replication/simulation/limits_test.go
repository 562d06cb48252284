//go:build integration

package simulation

import (
	"strings"
	"testing"
)

// TestKnownLimits runs the histories of "Known limits" in server/docs/replication.md. The checker must reject each of them. If one passes,
// move it to TestRareHistories and remove it from that page.
func TestKnownLimits(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		seed           uint64
		failure, steps string
	}{
		"older_image": {1, "no order of the requests explains", `
			@5ms 0 create a
			@20ms 0 save
			@20ms 2 isolate
			@21ms 0 forget a
			@30ms 1 isolate
			@31ms 0 revert
			@50ms 1 restore a
			@55ms 1 crash 10
			@60ms 2 connect
			@200ms 2 tags a`},
		"older_value": {1798289239264060233, "which is older than", `
			@5ms 0 delete a
			@5ms 0 content a
			@92.64ms 2 tags a
			@95.72ms 2 create a
			@97.09ms 1 create a
			@98.05ms 2 reject a
			@105.46ms 1 create a
			@188.98ms 0 busy 254
			@211.13ms 0 create a
			@219.06ms 1 tags a
			@221.68ms 0 create a
			@301.68ms 1 delete a
			@305.67ms 0 tags a`},
		"reused_title": {5, "a rename lost it", `
			0 create a
			0 sleep 20
			2 isolate
			0 deafen 3
			0 deafen 4
			1 deafen 3
			1 deafen 4
			3 content a
			0 rename a
			0 rename b
			0 rename c
			0 rename d`},
		"refused_update": {40110, "no order of the requests explains", `
			@5ms 0 tags a
			@5.12ms 2 busy 116
			@5.12ms 2 content a
			@17.16ms 2 create a
			@95.93ms 2 content a
			@99.16ms 1 slow 17
			@103.15ms 1 create a
			@107.17ms 1 tags a
			@110.19ms 0 restore a
			@110.19ms 2 delete a
			@110.19ms 1 restore a
			@112.44ms 0 restore a
			@112.44ms 2 create a
			@113.31ms 0 wipe 9
			@113.31ms 2 rename a
			@120.09ms 1 busy 126
			@123.79ms 1 content a`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps, err := ParseHistory(test.steps)
			if err != nil {
				t.Fatal(err)
			}
			c, _ := Generate(test.seed)
			if err = Run(c, steps); err == nil || !strings.Contains(err.Error(), test.failure) {
				t.Fatalf("got %v, want a failure with %q", err, test.failure)
			}
			t.Logf("seed %d: %v", test.seed, err)
		})
	}
}
