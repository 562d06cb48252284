package site

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/internal/judge"
	"chaosctl/reports/timeline"
)

// campaign holds everything that the pages show about a campaign.
type campaign struct {
	ID, Slug   string
	Dir        string // absolute
	Verdict    metrics.Verdict
	Reasons    []string        // why the verdict is not a pass, besides the failures of the summary
	ClaimsPass bool            // according to its summary
	Remarks    []string        // what is unusual about its files
	Summary    metrics.Summary // of the records; without faults if there are none
	Phases     []phase         // of a release gate; empty for other campaigns
	Insights   *insights       // written by people; nil without them
	Baseline   *reports.Baseline
	Evaluated  int // histories
	Skipped    int // histories that were not evaluated
	cycles     []cycle
	guarantees guaranteeCounter
	passed     timeline.PassedKinds
	histories  histories
	judge      judge.Judge
	redaction  redaction
	problems   []string // for the user of the command
}

func isCampaignFile(entry fs.DirEntry) bool {
	names := []string{reports.RecordsFile, reports.SummaryFile, reports.CampaignFile}
	return slices.Contains(names, entry.Name()) || strings.HasPrefix(entry.Name(), "phase") && filepath.Ext(entry.Name()) == ".json"
}

// maxHistories keeps the time for a campaign of 10,000 cycles below 5 s on two processors.
const maxHistories = 2000

func readCampaign(dir string, checkers []check.Checker) (*campaign, error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("find the campaign: %w", err)
	}
	c := &campaign{Dir: absolute, redaction: readRedaction(absolute)}
	if c.histories, err = findHistories(absolute); err != nil {
		c.addProblem(err)
	}
	c.readJudge(checkers)
	report, cycles := evaluation.Verify(absolute, evaluation.Options{
		MaxHistories: maxHistories, WithoutHistograms: true, Checkers: checkers,
		Handle: c.add,
	})
	c.ID, c.Remarks, c.Summary = report.CampaignID, report.Remarks, cycles.Summary
	c.Evaluated, c.Skipped = cycles.Histories, cycles.Skipped
	c.Verdict, c.ClaimsPass = report.Verdict, report.Recorded != nil && *report.Recorded
	c.Reasons = c.Summary.OtherReasons()
	for _, g := range c.Summary.Gates {
		if g.Verdict != metrics.Pass {
			c.Reasons = append(c.Reasons, fmt.Sprintf("gate %s: %s", g.Gate, g.Reason))
		}
	}
	for _, d := range cycles.Differences {
		if slices.Contains([]metrics.DifferenceKind{metrics.HistoryUnreadable, metrics.RecordsUnreadable, metrics.SummaryUnreadable, metrics.CheckerMissing}, d.Kind) {
			c.addProblem(errors.New(d.Reason))
		}
	}
	c.Phases = c.newPhases(report)
	for i, reason := range c.Reasons {
		c.Reasons[i] = c.withoutFolder(reason)
	}
	if broken := c.Summary.DescribeBroken(); broken != "" {
		c.Reasons = append([]string{broken}, c.Reasons...)
	}
	switch baseline, err := reports.ReadBaseline(absolute); {
	case err == nil:
		c.Baseline = &baseline
	case !errors.Is(err, fs.ErrNotExist):
		c.addProblem(err)
	}
	if c.Insights, err = readInsights(absolute, c.ID); err != nil {
		c.addProblem(err)
	}
	return c, nil
}

func (c *campaign) add(recorded metrics.Verdict, r metrics.Record) {
	c.cycles = append(c.cycles, newCycle(recorded, r))
	c.guarantees.add(r)
	c.passed.Add(r)
}

// Cycles returns the number of cycles.
func (c *campaign) Cycles() int { return len(c.cycles) }

// readJudge reads which checkers the campaign names. The evaluation reports damaged settings.
func (c *campaign) readJudge(checkers []check.Checker) {
	run, _ := reports.ReadRunFacts(c.Dir)
	c.judge, _ = judge.New(run, checkers)
}

// addProblem notes a file that cannot be read.
func (c *campaign) addProblem(err error) {
	c.problems = each.AppendNew(c.problems, fmt.Sprintf("%s: %s", c.Dir, c.withoutFolder(err.Error())))
}

// addDamage notes evidence that cannot be read, so that the campaign cannot pass.
func (c *campaign) addDamage(err error) {
	c.addProblem(err)
	if c.Verdict == metrics.Pass {
		c.Verdict = metrics.Inconclusive
		c.Reasons = append(c.Reasons, c.withoutFolder(err.Error()))
	}
}

// withoutFolder names files relative to the campaign, because other people may read the pages on other hosts.
func (c *campaign) withoutFolder(text string) string {
	text = strings.ReplaceAll(text, c.Dir+string(filepath.Separator), "")
	return strings.ReplaceAll(text, c.Dir, filepath.Base(c.Dir))
}

// IsContradicted reports whether the summary claims a pass that the evidence does not support.
func (c *campaign) IsContradicted() bool { return c.ClaimsPass && c.Verdict != metrics.Pass }

// titled adds the service to the title of a page.
func (c *campaign) titled(title string) string {
	if c.Summary.Service.Name == "" {
		return title
	}
	return c.Summary.Service.String() + " · " + title
}
