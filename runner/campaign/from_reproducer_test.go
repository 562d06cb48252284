package campaign_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/runner/campaign"
)

func TestDamagedScheduleOfAReproducerIsReportedAtItsLine(t *testing.T) {
	t.Parallel()
	const format = `reproducer: 1
signature: data loss
system: {name: %s}
before:
  - %s
  - %s
schedule: %s
cycles: 10
failed: 9
`
	r := registry()
	for _, test := range []struct{ first, second, schedule, want string }{
		{"explode", "kill", "kill", `line 5, column 5: before[0]: unknown fault "explode"`},
		{"kill", "kill(", "kill", "line 6, column 5: before[1]: "},
		{"none", "kill(node=9)", "kill", "line 6, column 5: before[1]: "},
		{"kill(", "kill", "explode", `line 7, column 1: schedule: unknown fault "explode"`},
	} {
		path := filepath.Join(t.TempDir(), "r.yaml")
		text := fmt.Appendf(nil, format, r.Systems[0].Name, test.first, test.second, test.schedule)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := campaign.OpenReproducer(t.Context(), r, path, request{})
		wantError(t, err, test.want)
	}
}
