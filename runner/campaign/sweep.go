package campaign

import (
	"fmt"
	"path/filepath"
	"time"

	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/crashpoints"
)

// OpenRecorded returns the plan of the campaign of a stored recording. The values of --set may supply its credentials.
func OpenRecorded(r runner.Registry, c runner.Campaign, set map[string]string) (*Plan, error) {
	stored, _ := readCampaign(c.Dir) // only for the name of its description, which early recordings do not need
	stored.Campaign = c
	c, err := stored.withSecrets(Request{Set: set})
	if err != nil {
		return nil, asInputErrors(err)
	}
	plan, err := catalog.Plan(r, c)
	if err != nil {
		return nil, err
	}
	p := &Plan{Plan: plan, systemFile: stored.SystemFile}
	if len(p.ChangesIn(set)) > 0 {
		return nil, inputError("--set only supplies secrets: a recording is repeated with its own settings")
	}
	return p, nil
}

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
