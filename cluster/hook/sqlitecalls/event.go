package sqlitecalls

import (
	"fmt"
	"path/filepath"
	"regexp"

	"chaosctl/internal/linux/procs"
)

var number = regexp.MustCompile(`\d{2,}`)

// Request returns the name of the event, such as "COMMIT shop.db". An End has that of its Commit.
func (e Event) Request() string {
	step := e.Step
	if step == End {
		step = Commit
	}
	return string(step) + " " + e.File()
}

// File returns the name of the database. It may have the id of a tenant, which is left out.
func (e Event) File() string { return number.ReplaceAllString(filepath.Base(e.Path), "*") }

// ReachablePath returns the path by which this process reaches the database, while the thread waits.
func (e Event) ReachablePath() string { return fmt.Sprintf("/proc/%d/root%s", e.Thread, e.Path) }

// isAlive is false for a step whose thread has been killed, and so has lost its lock.
func (e Event) isAlive() bool { return procs.HasThread(e.Thread, e.Thread) }
