package reports

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
)

// removedPrefix marks folders of campaigns that are being removed. They are removed later if that was interrupted.
const removedPrefix = ".removed-"

// RemoveOldCampaigns removes the oldest campaigns of an output folder, so that only some remain. It never removes the current
// one, the newest that shows a failure, one whose results it cannot read, nor a folder without CampaignFile. The caller must have locked
// the folder, so that no other campaign runs in it.
func RemoveOldCampaigns(out string, remaining int, current string) error {
	entries, err := os.ReadDir(out)
	if err != nil {
		return fmt.Errorf("list the campaigns: %w", err)
	}
	type campaign struct {
		name      string
		StartedAt time.Time `json:"started_at"`
	}
	var others []campaign
	var errs []error
	for _, entry := range entries {
		c := campaign{name: entry.Name()}
		switch {
		case !entry.IsDir() || c.name == current:
		case strings.HasPrefix(c.name, removedPrefix):
			errs = append(errs, os.RemoveAll(filepath.Join(out, c.name)))
		case ReadCampaign(filepath.Join(out, c.name), &c) == nil:
			others = append(others, c)
		}
	}
	slices.SortStableFunc(others, func(a, b campaign) int { return b.StartedAt.Compare(a.StartedAt) }) // the newest first
	shown := shownFailures{}
	shown.add(filepath.Join(out, current))
	for i, c := range others {
		isLastEvidence := shown.add(filepath.Join(out, c.name))
		if isLastEvidence || i < remaining-1 {
			continue
		}
		removed := filepath.Join(out, removedPrefix+c.name)
		err := os.Rename(filepath.Join(out, c.name), removed)
		if err == nil {
			err = os.RemoveAll(removed)
		}
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("remove old campaigns: %w", err)
	}
	return nil
}

// failureIdentity tells failures apart over campaigns. It errs on the side of too many, because that only keeps a campaign.
type failureIdentity struct {
	service, checker, gate string
	id                     failure.ID
}

// shownFailures holds the failures of the campaigns that stay.
type shownFailures map[failureIdentity]bool

// add reports whether a campaign shows a new failure, or may show one because its results cannot be read.
func (shown shownFailures) add(dir string) bool {
	run, err := ReadRun(dir)
	if err != nil {
		return true
	}
	before := len(shown)
	s := metrics.Summarize(run.Facts, run.Records)
	for _, f := range s.Failures {
		if f.Verdict == metrics.Fail {
			shown[failureIdentity{service: s.Service.Name, checker: f.Checker, id: f.ID()}] = true
		}
	}
	for _, g := range s.Gates {
		if g.Verdict == metrics.Fail {
			shown[failureIdentity{service: s.Service.Name, gate: g.Gate}] = true
		}
	}
	if s.Verdict == metrics.Fail { // also for a reason that is neither
		shown[failureIdentity{service: s.Service.Name}] = true
	}
	return len(shown) > before || run.ReadError != nil
}
