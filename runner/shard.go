package runner

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/files/private"
	"chaosctl/internal/linux/subid"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

// Shard is a range of cycles of one fault that run one after the other in one sandbox.
type Shard struct {
	Campaign Campaign `json:"campaign"`
	Dir      string   `json:"dir"` // the campaign's own folder, an absolute path
	Index    int      `json:"index"`
	Fault    string   `json:"fault"` // one of Campaign.Faults
	Label    string   `json:"label"` // unique name of the fault in file names
	First    int      `json:"first"` // cycle numbers, from 1
	Last     int      `json:"last"`
	SeedLoss bool     `json:"seed_loss,omitempty"` // run no cycle; only check that a seeded loss is found
	// LossWorkload replaces the workload of the schedule in that check.
	LossWorkload string `json:"loss_workload,omitempty"`
	// Fit is set if an earlier shard has run the survey.
	Fit *profile.Fit `json:"fit,omitempty"`
	// Until is the time after which no cycle but the first begins; zero for no limit.
	Until time.Time `json:"until,omitzero"`
	// Paths replaces the paths of the campaign by those of a worker's copies.
	Paths    map[string]string `json:"paths,omitempty"`
	Janitors []string          `json:"janitors,omitempty"` // of its faults: see fault.Needs
	generatedCycles
	// AwaitsSequel makes the shard wait for a sequel after its first cycle. Its cluster is prepared for the schedules in Foreseen.
	AwaitsSequel bool     `json:"awaits_sequel,omitempty"`
	Foreseen     []string `json:"foreseen,omitempty"`
	// Purpose is set if the last cycle repeats a failure. Its faults then wait for their events and nodes as named ones do.
	Purpose metrics.Purpose `json:"purpose,omitempty"`
	// IsShared means that each cycle repeats a failure, and not only the last one.
	IsShared bool `json:"shared,omitempty"`
	// Disk is the one on which that failure has happened, as in cycle.Host.
	Disk string `json:"disk,omitempty"`
	// EndsAtFailure makes the shard leave the cycles after a failed one to another sandbox.
	EndsAtFailure bool `json:"ends_at_failure,omitempty"`
	// DataFolder keeps the nodes' data of failed cycles. It is empty on workers, and for trials.
	DataFolder string `json:"data_folder,omitempty"`
	// WorkName is the name of the folder with the nodes' data. It is random, as CreateWork needs.
	WorkName string `json:"work_name,omitempty"`
	// OffersIDs tells PreflightProgram that the worker can give sandboxes subordinate ids.
	OffersIDs bool `json:"offers_ids,omitempty"`

	plan   *Plan
	sequel *sequel // in the parent of a shard that awaits one
	// search takes back the cycles that the cluster does not reach. If it is nil, they get a new one.
	search *searchSource
}

// shard returns a shard with one cycle of a schedule. It gets its index when it is launched.
func (p *Plan) shard(scheduleIndex, number int) Shard {
	campaign := p.Campaign
	campaign.Repeat, campaign.Regressions = nil, nil // they may be large, and only the parent needs them
	if campaign.Isolation != "" && p.tryOf(p.Schedules[scheduleIndex]).Workload.Family != history.Transactions {
		campaign.Isolation = "" // it is meant for another schedule
	}
	return Shard{
		Campaign: campaign, Dir: p.Dir, Fault: p.Faults[scheduleIndex], Label: p.label(scheduleIndex),
		First: number, Last: number, Janitors: p.Schedules[scheduleIndex].Janitors(), plan: p,
	}
}

// withGenerated returns the shard with one cycle for each schedule, from its first one. A generated fault without effect is
// recorded, and neither repeats its cycle nor ends the campaign.
func (s Shard) withGenerated(purpose metrics.Purpose, texts []string) Shard {
	s.Purpose = purpose
	s.Label = generatedLabel(purpose)
	s.Last = s.First + len(texts) - 1
	s.Generated = map[int]string{}
	for i, text := range texts {
		s.Generated[s.First+i] = text
	}
	s.Janitors = s.neededJanitors(s.First)
	return s
}

// generatedLabel names generated cycles in file names. Their numbers are unique within the campaign.
func generatedLabel(purpose metrics.Purpose) string { return cmp.Or(string(purpose), "search") }

// runnerOf returns the runner of a cycle, without its lab, server and files.
func (s Shard) runnerOf(number int) *cycle.Runner {
	r := s.plan.runner(s.tryOf(number))
	r.Disk = s.Disk
	r.Fit = s.Fit
	return r
}

// tryOf says what a cycle of the shard does. Only this function knows who has written the schedule, and chooses the policy for it.
func (s Shard) tryOf(number int) cycle.Try {
	planned := s.scheduleOf(number)
	planned.Workload = cmp.Or(s.LossWorkload, planned.Workload)
	t := s.plan.tryOf(planned)
	t.IsFirst = number == s.Campaign.First
	if s.Purpose == "" && s.Generated == nil && s.Campaign.For == 0 {
		t.Following = s.Campaign.Cycles - 1
	}
	if s.Purpose == "" && s.plan.Place.IsDisposable() { // the schedule of a failure has its fit
		t.Fitting = s.Campaign.Fitting
	}
	if s.Generated == nil {
		return t
	}
	t.Policy = search.Policy()
	if s.Purpose != "" && (number == s.Last || s.IsShared) {
		t.Policy = search.RepeatPolicy()
	}
	switch {
	case slices.Contains(s.Profiled, number):
		t.Observes = profile.StepsAndLinks
	case slices.Contains(s.Covered, number):
		t.Observes = profile.Functions
	case slices.Contains(s.Surveyed, number):
		t.Observes = profile.Operations
		t.Fitting = s.Campaign.Search.Fitting(s.Campaign.Concurrency)
	}
	if s.Campaign.isSearch() && s.Purpose == "" {
		t.Deadline = s.lastStart(number)
	}
	t.LoadLimit = s.Limits[number]
	t.Recording = s.Recording
	if s.Sweep != nil {
		t.Sweep = s.Sweep
		t.Policy.SkipsDrivers = true
		t.Observes = profile.Operations // The survey may get no cycle, and the profile also says which requests are hidden.
		for i, o := range t.Sweep.Outcomes {
			t.Sweep.Outcomes[i].Fault, _ = fault.Parse(s.plan.Registry.Faults, o.Text) // The search has parsed it.
		}
	}
	t.Later = s.schedulesAfter(number)
	return t
}

// schedulesAfter returns the generated schedules that may follow a cycle on its cluster. A cycle needs them even if it has a cluster,
// because it runs again on a new one if the host has starved it.
func (s Shard) schedulesAfter(number int) (schedules []schedule.Schedule) {
	for later := number + 1; later <= min(s.Last, number+s.plan.Reuse-1); later++ {
		schedules = append(schedules, s.scheduleOf(later))
	}
	if number == s.First {
		schedules = append(schedules, each.Map(s.Foreseen, s.plan.parseGenerated)...)
	}
	return schedules
}

// continues reports whether another cycle follows the given one.
func (s Shard) continues(number int) bool {
	return number < s.Last && (s.Until.IsZero() || time.Now().Before(s.lastStart(number+1)))
}

// scheduleOf returns the schedule of a cycle. A generated one is named after its first fault.
func (s Shard) scheduleOf(number int) schedule.Schedule {
	text, isGenerated := s.Generated[number]
	if !isGenerated {
		return s.plan.Schedules[slices.Index(s.plan.Faults, s.Fault)]
	}
	return s.plan.parseGenerated(text)
}

// isSolo reports whether a generated cycle begins with a round in which one operation runs alone.
func (s Shard) isSolo(number int) bool {
	if _, isGenerated := s.Generated[number]; !isGenerated {
		return false
	}
	rounds := s.scheduleOf(number).Rounds
	return s.Sweep != nil || len(rounds) > 0 && rounds[0].Operation() != ""
}

func (p *Plan) parseGenerated(text string) schedule.Schedule {
	parsed, _ := schedule.Parse(p.Registry.Faults, text) // the generator has checked its parts, and ServeShards checks the whole
	if faults := parsed.Faults(); len(faults) > 0 {
		parsed.Name = faults[0].Name
	}
	return parsed
}

// cycleID identifies a cycle within its campaign.
type cycleID struct {
	fault string // with all parameters; empty for a generated schedule
	cycle int
}

func idOf(r metrics.Record) cycleID {
	if r.Generated {
		return cycleID{cycle: r.Cycle}
	}
	return cycleID{r.FaultSpec, r.Cycle}
}

func (s Shard) workDir() string {
	return filepath.Join(workRoot(s.Dir), cmp.Or(s.WorkName, fmt.Sprintf("shard-%d", s.Index)))
}

const logsFolder = "logs"

// logDir keeps the nodes' logs of a cycle that did not pass.
func (s Shard) logDir(cycle int) string { return logDir(s.Dir, s.Label, cycle) }

func logDir(campaignDir, label string, cycle int) string {
	return filepath.Join(campaignDir, logsFolder, CycleFolder(label, cycle))
}

// CycleFolder is the name of the folders with the logs and the data of a cycle.
func CycleFolder(label string, cycle int) string { return fmt.Sprintf("%s-c%d", label, cycle) }

// removeWork removes the files of an ended shard.
func (s Shard) removeWork() error {
	if err := filetree.Remove(s.workDir()); err != nil {
		return fmt.Errorf("remove the nodes' data: %w", err)
	}
	return nil
}

// crashRecord returns the record of a cycle whose shard died.
func (s Shard) crashRecord(number int, started time.Time, interrupted bool, reason string) metrics.Record {
	r := s.runnerOf(number)
	info := r.NewInfo(number, s.Campaign.firstAttempt(), started)
	info.Duration = time.Since(started)
	record := r.CrashRecord(info, interrupted, reason)
	record.Purpose = s.Purpose
	return record
}

// keepLogs keeps the node logs of a cycle whose shard died.
func (s Shard) keepLogs(number int) error {
	return cycle.KeepLogs(cycle.WorkDir(s.workDir(), number, s.Campaign.Reuse), s.logDir(number), s.Campaign.Redactor())
}

// CreateWork creates the folder for the data of running nodes, which other users must not read. Where nodes can have users of their own,
// those must pass through it. It then only keeps others from listing the random names within.
func CreateWork(c Campaign, campaignDir string) error {
	mode := private.FolderMode
	if os.Geteuid() == 0 || len(c.Images) > 0 {
		mode = 0o711
	}
	return os.MkdirAll(workRoot(campaignDir), mode)
}

// RemoveWork removes the data that the nodes of a killed campaign left in its folder.
func RemoveWork(campaignDir string) error { return subid.RemoveAll(workRoot(campaignDir)) }
