package site

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/bounded"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/reports"
	"chaosctl/reports/charts"
	"chaosctl/reports/evaluation"
)

// Live draws a campaign while its files grow. It is not safe for concurrent use.
type Live struct {
	Checkers []check.Checker // of this program; nil means check.All(). Set them before the first Update.

	runs, chosen string // the output folder, and the only campaign to follow; empty for the newest
	parsed       *template.Template
	others       []string // campaigns that do not run

	campaign *campaign // nil if there is none
	records  os.FileInfo
	offset   int64  // in its records, after the last complete line
	problem  string // why its records cannot be read; empty if they can
	results  liveResults
	drawn    []byte // the results as HTML; nil after a change
}

// RunningCycle describes a cycle that has no record yet.
type RunningCycle struct {
	Fault  string
	Cycle  int
	Stage  string
	Active []string // faults
}

// liveStatus is the data of the part of the page that changes most often.
type liveStatus struct {
	ID       string
	HasEnded bool
	Problem  string
	Cycles   int
	Planned  int // 0 if unknown
	Running  []RunningCycle
}

// liveResults is the data of the part of the page that changes with each finished cycle.
type liveResults struct {
	Counts     metrics.Tally
	Guarantees guaranteeTable
	Overview   []charts.Chart
	Latest     *charts.Chart // the timeline of the latest cycle with a history
	Recent     []recentCycle // newest first
}

type recentCycle struct {
	*cycle
	Acked     int // of the planned writes
	Writes    int
	Reason    string
	Arguments string // of chaosctl show; empty for a pass
}

// Limits for the lists of the page, and for the histories that are tried for its timeline.
const (
	maxRecent       = 10
	maxNewHistories = 12
)

// NewLive returns a Live for a campaign in an output folder. Without a campaign, it follows the newest one.
func NewLive(runs, campaign string) (*Live, error) {
	for _, path := range []*string{&runs, &campaign} {
		if *path == "" {
			continue
		}
		absolute, err := filepath.Abs(*path) // the page has commands, which must work in every folder
		if err != nil {
			return nil, fmt.Errorf("find the campaigns: %w", err)
		}
		*path = absolute
	}
	parsed, err := parseTemplates()
	return &Live{runs: runs, chosen: campaign, parsed: parsed}, err
}

// Update reads what was added to the files since the last call.
func (l *Live) Update() error {
	dirs, err := campaignsIn(l.runs)
	if err != nil && !errors.Is(err, ErrNoCampaign) {
		return err
	}
	current := l.chosen
	if current == "" && len(dirs) > 0 {
		current = slices.MaxFunc(dirs, func(a, b string) int { return cmp.Or(changedAt(a).Compare(changedAt(b)), cmp.Compare(a, b)) })
	}
	l.others = slices.DeleteFunc(dirs, func(dir string) bool { return filepath.Clean(dir) == filepath.Clean(current) && !hasEnded(dir) })
	if current == "" {
		l.campaign = nil
		return nil
	}
	records, err := reports.OpenFile(current, reports.RecordsFile)
	if errors.Is(err, fs.ErrNotExist) {
		l.follow(current)
		return nil
	}
	if err != nil {
		return fmt.Errorf("open the records: %w", err)
	}
	defer records.Close()
	info, err := records.Stat()
	if err != nil {
		return err
	}
	if l.campaign == nil || l.campaign.Dir != current || !os.SameFile(l.records, info) || info.Size() < l.offset { // a resumed campaign replaces the file
		l.follow(current)
	}
	l.records, l.problem = info, ""
	if info.Size() > l.offset {
		if err := l.readRecords(records); err != nil { // other campaigns are still readable
			l.problem = err.Error()
		}
	}
	return nil
}

// follow starts with the first record of a campaign.
func (l *Live) follow(dir string) {
	if l.campaign != nil && l.campaign.Dir == dir && l.offset == 0 { // nothing was read
		return
	}
	l.campaign = &campaign{Dir: dir, ID: filepath.Base(dir)}
	l.offset, l.results, l.drawn = 0, liveResults{}, nil
}

// changedAt returns when a campaign began or added a result.
func changedAt(dir string) time.Time {
	var latest time.Time
	for _, name := range []string{reports.CampaignFile, reports.RecordsFile, reports.SummaryFile} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(latest) {
			latest = info.ModTime()
		}
	}
	return latest
}

// hasEnded reports whether there is a summary. A campaign that is resumed removes it first.
func hasEnded(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, reports.SummaryFile))
	return err == nil
}

func (l *Live) readRecords(file io.ReadSeeker) error {
	if _, err := file.Seek(l.offset, io.SeekStart); err != nil {
		return err
	}
	var err error
	if l.campaign.histories, err = findHistories(l.campaign.Dir); err != nil {
		return err
	}
	if l.campaign.readJudge(l.Checkers); l.offset == 0 {
		l.campaign.redaction = readRedaction(l.campaign.Dir)
	}
	first := len(l.campaign.cycles)
	for lines := bufio.NewReader(file); ; {
		line, err := bounded.Line(lines, bounded.MaxRecord)
		if errors.Is(err, io.EOF) { // the rest of the line is still being written
			break
		}
		if err != nil {
			return err
		}
		records, err := metrics.ReadRecords(bytes.NewReader(line))
		if err != nil {
			return fmt.Errorf("%s: %w", reports.RecordsFile, err)
		}
		for _, r := range records {
			l.add(r)
		}
		l.offset += int64(len(line))
	}
	if first < len(l.campaign.cycles) {
		l.drawLatest(l.campaign.cycles[max(first, len(l.campaign.cycles)-maxNewHistories):])
		l.drawn = nil
	}
	return nil
}

func (l *Live) add(r metrics.Record) {
	recorded := r.Verdict
	if l.campaign.histories.path(r.Fault, r.FaultSpec, r.Cycle) == "" {
		r = metrics.EvaluateStoredRecord(r)
	} else {
		r = evaluation.JudgeRecord(r)
	}
	r = l.campaign.judge.Record(r)
	l.campaign.add(recorded, r)
	c := l.campaign.cycles[len(l.campaign.cycles)-1]
	l.results.Counts.Add(r.Verdict)
	recent := recentCycle{cycle: &c, Acked: r.OK, Writes: r.Writes}
	if r.Verdict != metrics.Pass {
		recent.Arguments = c.arguments(l.campaign.Dir)
	}
	if r.HarnessError != nil {
		recent.Reason = *r.HarnessError
	}
	for _, f := range r.Findings {
		if f.Gating && f.Verdict != metrics.Pass && f.Verdict == r.Verdict && recent.Reason == "" {
			recent.Reason = f.Checker + ": " + f.Reason
		}
	}
	l.results.Recent = slices.Insert(l.results.Recent, 0, recent)
	l.results.Recent = l.results.Recent[:min(len(l.results.Recent), maxRecent)]
}

// drawLatest draws the last of the cycles that has a readable history.
func (l *Live) drawLatest(cycles []cycle) {
	for _, c := range slices.Backward(cycles) {
		if l.campaign.histories.path(c.Fault, c.Spec, c.Number) == "" {
			continue
		}
		_, h, err := l.campaign.histories.read(c)
		if err != nil {
			continue
		}
		timeline := charts.Timeline(h)
		timeline.Title = c.Title()
		l.results.Latest = &timeline
		return
	}
}

// Others returns the folders of the campaigns that do not run.
func (l *Live) Others() []string { return l.others }

// Status returns the progress of the campaign as HTML.
func (l *Live) Status(running []RunningCycle) ([]byte, error) {
	status := liveStatus{Running: running}
	if l.campaign != nil {
		facts, _ := reports.ReadRunFacts(l.campaign.Dir) // without them, the number of planned cycles is unknown
		status.ID, status.Cycles, status.Planned = l.campaign.ID, len(l.campaign.cycles), facts.Facts.Planned
		status.HasEnded, status.Problem = hasEnded(l.campaign.Dir), l.problem
	}
	return l.execute("live-status", status)
}

// Results returns the charts of the finished cycles as HTML.
func (l *Live) Results() ([]byte, error) {
	if l.drawn != nil {
		return l.drawn, nil
	}
	if l.campaign != nil {
		all := newOverview()
		for _, f := range l.campaign.byFault() {
			all.add(f)
		}
		l.results.Overview, l.results.Guarantees = all.charts(), l.campaign.guarantees.table(nil)
	}
	var err error
	l.drawn, err = l.execute("live-results", l.results)
	return l.drawn, err
}

// Page returns the whole page, which contains the status and the results.
func (l *Live) Page(status, results []byte, canHeal bool) ([]byte, error) {
	return l.execute("live.html", page{Title: "Live", IsLive: true, Data: struct {
		Status, Results template.HTML
		CanHeal         bool
	}{template.HTML(status), template.HTML(results), canHeal}})
}

func (l *Live) execute(name string, data any) ([]byte, error) {
	var text bytes.Buffer
	if err := l.parsed.ExecuteTemplate(&text, name, data); err != nil {
		return nil, fmt.Errorf("draw the campaign: %w", err)
	}
	redacted := cmp.Or(l.campaign, &campaign{}).redaction.page(text.String())
	return []byte(strings.TrimSpace(printable(redacted))), nil
}
