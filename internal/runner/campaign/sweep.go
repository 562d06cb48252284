package campaign

import (
	"fmt"
	"path/filepath"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/tools/crashpoints"
)

// NewSweep returns the campaign of the command crash-points, for the system of a plan. A new recording gets the folder of the task.
// A further use of that recording is stored among its replays.
func NewSweep(system *Plan, t crashpoints.Task) (*Plan, error) {
	c := system.Campaign
	c.Course = t.Course()
	if t.IsRepeat {
		c.ID = fmt.Sprint("points-", time.Now().UTC().Format(folderTime))
		c.Dir = filepath.Join(t.Dir, replaysFolder, c.ID)
	}
	plan, err := runner.NewPlan(system.Registry, c)
	return &Plan{Plan: plan, systemFile: system.systemFile}, err
}
