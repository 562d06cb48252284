package campaign

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/runner/cycle"
)

// freeID returns the default name of a campaign that starts now. If one with the same seed has started in this second, it takes the next.
func freeID(out, prefix string, seed cycle.Seed) string {
	for at := time.Now().UTC(); ; at = at.Add(time.Second) {
		id := fmt.Sprintf("%s%s-%v", prefix, at.Format("20060102T150405Z"), seed)
		if _, err := os.Lstat(filepath.Join(cmp.Or(out, DefaultOut), id)); err != nil {
			return id
		}
	}
}
