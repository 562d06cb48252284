package campaign

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"sync"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/fleet"
)

// Plan is a checked campaign and the state of its folder.
type Plan struct {
	*runner.Plan
	LeftOut  error   // why some schedules of the general mix do not run; nil if all do
	Warnings []error // about plug-ins that are ignored or have changed, and ignored parts of a description
	Phases   int     // of a release test, whose last phase is the campaign

	Survey    attach.Survey  // of a service that runs already, after Preflight
	Consent   attach.Consent // for the survey
	Confirmed bool           // the user allows faults on such a service

	systemFile string // the name of the description within Folder; empty if it is unknown
	replayed   replayed
	hashes     map[fileVersion]string
	without    []string // the kinds that the user has left out

	workers  workers
	endpoint *fleet.Endpoint // of workers.Engine, with its secrets

	startedAt time.Time // zero before the campaign has begun
	isStored  bool      // its folder exists, so that Run resumes it
	isChecked bool      // Preflight has succeeded
}

// Options connect a run to its caller. All may be zero.
type Options struct {
	// Begin is called once the folder is locked, before the first event.
	Begin func()
	// Resumed gets each record that a resumed campaign already has.
	Resumed func(metrics.Record)
	// Handle gets every event after it is stored. An error ends the campaign.
	Handle func(event.Event) error
	// Finish is called with the stored result, while the folder is still locked.
	Finish func(runner.Result) error

	Stop <-chan struct{} // closed to end the campaign in good order
	Heal *child.HealSignal

	// SkipsTrials makes a campaign spend no time on the causes and reproducers of its failures.
	SkipsTrials bool
}

// Preflight returns every reason why this host cannot run the plan. If there is none, it finds out the version of the system.
func (p *Plan) Preflight(ctx context.Context) error {
	if p.isChecked {
		return nil
	}
	err := p.checkHosts(ctx)
	if err == nil {
		err = p.inspect(ctx)
	}
	redactor := p.Redactor()
	p.Survey.Nodes, err = secret.AllFields(redactor, p.Survey.Nodes), redactor.Error(err)
	if p.isChecked = err == nil; p.isChecked && !p.isStored {
		if executable, err := os.Executable(); err == nil {
			p.AskVersion(ctx, executable)
		}
	}
	return err
}

// Run runs the plan in a new folder, or the missing cycles of a stored one, and stores the results.
func (p *Plan) Run(ctx context.Context, o Options) (result runner.Result, err error) {
	if p.isStored && p.Phases > 0 {
		return result, inputError("--resume: %s is a release test, which cannot be continued: start chaosctl release-test again", p.Dir)
	}
	if p.isStored && p.Sweep != nil {
		return result, inputError("--resume: %s is a run of crash-points, which cannot be continued: check it again with chaosctl crash-points %[1]s", p.Dir)
	}
	if err := p.Preflight(ctx); err != nil {
		return result, err
	}
	isResumed := p.isStored
	for task, failed := range p.replayed.failed {
		compareWithFailed(p, task, failed)
	}
	lock, err := p.Begin()
	if err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	if p.Sweep != nil { // runs of crash-points may share an output folder
		if err := lock.Release(); err != nil {
			return result, err
		}
	}
	if o.Begin != nil {
		o.Begin()
	}
	if result, err = p.runCycles(ctx, o, isResumed); err != nil {
		return result, err
	}
	result.Summary.Program = p.replayed.program
	result.Summary.Notes = append(result.Summary.Notes, p.ImageNotes()...)
	p.noteUnsupported(&result.Summary)
	addReproducers(p, &result.Summary)
	if err := reports.WriteSummary(p.Dir, result.Summary); err != nil {
		return result, &StoreError{err}
	}
	if o.Finish != nil {
		err = o.Finish(result)
	}
	return result, err
}

// Begin locks the output folder. It stores the settings of a new campaign, and removes what a stored one left unfinished.
func (p *Plan) Begin() (lock *Lock, err error) {
	if err := p.checkConfirmed(); err != nil {
		return nil, err
	}
	if p.isStored {
		if lock, err = lockOutputFolder(p.Dir); err != nil {
			return nil, err
		}
		err = errors.Join(reports.PrepareResume(p.Dir), runner.RemoveWork(p.Dir))
		if !p.HasWorkers() {
			err = errors.Join(err, fleet.RemoveState(p.Dir))
		}
	} else {
		if lock, err = CreateFolder(p.Dir); err != nil {
			return nil, err
		}
		p.startedAt, p.isStored = time.Now(), true
		err = reports.WriteCampaign(p.Dir, storedCampaign{
			Campaign: p.Public(), StartedAt: p.startedAt, Phases: p.Phases, Workers: p.workers, SystemFile: p.systemFile,
		})
	}
	if err != nil {
		return nil, errors.Join(&FolderError{Err: err}, lock.Release())
	}
	return lock, nil
}

// RunCycles runs the cycles of a new campaign after Begin. It stores records and histories, but no summary.
func (p *Plan) RunCycles(ctx context.Context, o Options) (runner.Result, error) {
	return p.runCycles(ctx, o, false)
}

func (p *Plan) runCycles(ctx context.Context, o Options, isResumed bool) (result runner.Result, err error) {
	launcher, err := newLauncher(p.Plan, o.Heal)
	if err != nil {
		return runner.Result{}, err
	}
	records, err := reports.OpenRecordFile(filepath.Join(p.Dir, reports.RecordsFile))
	if err != nil {
		return runner.Result{}, &FolderError{Err: err}
	}
	defer func() { err = errors.Join(err, records.Close()) }()
	data := newDataKeeper(p.Dir)
	defer func() { err = errors.Join(err, data.finish(result.Summary.Failures)) }()
	var handling sync.Mutex // notices about workers come from another goroutine
	handle := func(e event.Event) error {
		handling.Lock()
		defer handling.Unlock()
		err := storeCycle(p.Dir, records, e)
		if e.Type == event.CycleFinished {
			err = errors.Join(err, data.add(*e.Record, runner.CycleFolder(e.Label, e.Cycle)))
		}
		if o.Handle != nil {
			err = errors.Join(err, o.Handle(e))
		}
		return err
	}
	options := runner.Options{Launcher: launcher, Stop: o.Stop, StartedAt: p.startedAt, Handle: handle, Stored: reports.Records(p.Dir)}
	if !o.SkipsTrials {
		addReducer(&options, p, data)
	}
	if isResumed {
		options.Finished = p.finished(o.Resumed)
	}
	if p.HasWorkers() {
		return p.runOnWorkers(ctx, o, options)
	}
	return runner.Run(ctx, p.Plan, options)
}

func newLauncher(p *runner.Plan, heal *child.HealSignal) (runner.Launcher, error) {
	executable, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	return runner.ChildLauncher{
		Executable: executable, Sandboxed: p.Place.Sandboxed, SharesHost: p.Place.SharesHost, Heal: heal,
		DataFolder: filepath.Join(p.Dir, reports.NodeDataFolder),
	}, nil
}

func (p *Plan) finished(handle func(metrics.Record)) iter.Seq2[metrics.Record, error] {
	return func(yield func(metrics.Record, error) bool) {
		for r, err := range reports.Records(p.Dir) {
			if err == nil && handle != nil {
				handle(r)
			}
			if !yield(r, err) {
				return
			}
		}
	}
}

// storeCycle stores the history first, so that every record has its evidence.
func storeCycle(dir string, records *reports.RecordFile, e event.Event) error {
	if e.Type != event.CycleFinished && e.Type != event.CycleRevised {
		return nil
	}
	if e.Record.Host != "" || e.Logs != nil {
		if err := runner.WriteLogs(dir, e.Label, e.Cycle, e.Logs); err != nil {
			return err
		}
	}
	if len(e.History) > 0 {
		if err := reports.WriteHistory(dir, e.Label, e.Cycle, e.History); err != nil {
			return err
		}
	}
	if e.Type == event.CycleRevised {
		return records.Replace(*e.Record)
	}
	return records.Append(*e.Record)
}
