package crashnode

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics/history"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/profiler"
	"chaosctl/runner/tools/crashpoints/calls"
)

// Recording holds the history of a workload on one node, and all writes to its disk during that workload. The times are on the clock of the
// history.
type Recording struct {
	Disk    drive.Recording   // empty if the model has recorded
	Model   durable.Recording // empty if the drive has recorded
	History history.History
	Ready   time.Duration // when the node had acknowledged its first write
	Life
}

// IsModelled reports whether the model has recorded.
func (r *Recording) IsModelled() bool { return len(r.Model.Flushes) > 0 }

// FlushCount returns the number of flushes. The end of the recording counts as one.
func (r *Recording) FlushCount() int { return max(len(r.Disk.Flushes), len(r.Model.Flushes)) }

// FlushTime returns the time of a flush, from 0.
func (r *Recording) FlushTime(flush int) time.Duration {
	if r.IsModelled() {
		return r.Model.Flushes[flush].At
	}
	return r.Disk.Flushes[flush].At
}

// States returns the different states that a power cut in a flush can leave. Without sectors in its cache, a drive can tear nothing.
func (r *Recording) States(flush int) []durable.State {
	switch {
	case r.IsModelled():
		return r.Model.Flushes[flush].States
	case len(r.Disk.Flushes[flush].Cached) > 0:
		return []durable.State{durable.OnlySynced, durable.Torn}
	}
	return []durable.State{durable.OnlySynced}
}

// GapError reports that the model has not seen all changes of a node.
type GapError struct{ Reason string }

func (e *GapError) Error() string {
	return e.Reason + ", so crash points need the simulated drive, and that needs root and a sandbox"
}

// diskRecorder records the disk of a node, and puts states of a recording on it.
type diskRecorder interface {
	sync() error
	record() error
	delayFlushes() (speedUp func() error, err error)
	// watch starts any sampling that the recorder needs during the workload.
	watch(ctx context.Context) (stop func())
	hasRoom(maxBytes int64) bool
	// mark returns the present moment, at which a thread is about to make a call. It has no states if none can be loaded.
	mark(thread int) durable.Flush
	// save stores what has been recorded so far, which stays valid even if a GapError follows. end stores the complete recording. The node
	// must be down for both.
	save(r *Recording) error
	end(r *Recording) error
	load(r *Recording, at Moment, cut durable.Cut) (crashState, error)
}

// crashState describes the disk after a power cut. Calling its functions may reload the disk.
type crashState struct {
	loss             drive.Loss
	tornAppends      []string
	unsynced         func() ([]history.UnsyncedFile, error)
	loadWholeAppends func() ([]history.UnsyncedFile, error) // only with torn appends
}

type modelRecorder struct {
	model   *durable.Model
	dir     string
	elapsed func() time.Duration
}

func (m *modelRecorder) sync() error {
	m.model.Sync()
	return nil
}

func (m *modelRecorder) record() error { return m.model.Record(m.elapsed) }

func (m *modelRecorder) delayFlushes() (speedUp func() error, err error) {
	if reason := m.model.Blindness(); reason != "" {
		return nil, &GapError{reason}
	}
	m.model.DelaySyncs(flushDelay)
	return func() error {
		m.model.DelaySyncs(0)
		return nil
	}, nil
}

func (m *modelRecorder) watch(context.Context) (stop func()) { return func() {} }

func (m *modelRecorder) hasRoom(maxBytes int64) bool {
	return m.model.RecordedBytes() < maxBytes && m.model.Blindness() == ""
}

func (m *modelRecorder) mark(thread int) durable.Flush { return m.model.Mark(thread) }

func (m *modelRecorder) save(r *Recording) error {
	r.Model = m.model.Recorded()
	if r.Model.Gap != "" {
		return &GapError{r.Model.Gap}
	}
	return nil
}

func (m *modelRecorder) end(r *Recording) error { return m.save(r) }

func (m *modelRecorder) load(r *Recording, at Moment, cut durable.Cut) (crashState, error) {
	flush := r.Model.Flushes[at.Flush]
	if at.IsMark {
		flush = durable.Flush{Events: at.Events}
	}
	loss, err := r.Model.LoadAt(m.dir, flush, cut)
	return crashState{
		loss:        drive.Loss{Kept: loss.SectorsKept, Lost: loss.SectorsLost},
		tornAppends: loss.TornAppends,
		unsynced:    func() ([]history.UnsyncedFile, error) { return loss.Unsynced(0), nil },
		loadWholeAppends: func() ([]history.UnsyncedFile, error) {
			cut.TearsAppends = false
			whole, err := r.Model.LoadAt(m.dir, flush, cut)
			return whole.Unsynced(0), err
		},
	}, err
}

// chooseRecorder selects the drive if the test has one, and otherwise the disk model. The returned function changes the command of each
// start, so that the hook sees the node's calls.
func (t *Test) chooseRecorder() (follow func(*exec.Cmd) error) {
	dir := filepath.Join(cycle.WorkDir(t.node.WorkDir, t.node.Number, t.node.Reuse), history.NodeName(0))
	t.model = durable.New(dir)
	t.leftovers = profiler.NewLeftovers(dir)
	t.recorder = &modelRecorder{model: t.model, dir: dir, elapsed: t.Elapsed}
	wrap := func(*exec.Cmd) error { return nil }
	if t.disk != nil {
		t.model.Blind("the drive records") // it only names the operations
		t.recorder = &driveRecorder{disk: t.disk, origin: t.origin, files: fileSampler{disk: t.disk, elapsed: t.Elapsed}}
	}
	t.life = &lifeDriver{
		node: t.node, recorder: t.recorder, log: calls.NewLog(dir, t.Elapsed), reader: &crashReader{node: t.node},
		elapsed: t.Elapsed, maxGrace: t.options.MaxGrace, began: map[crashplan.Phase]time.Duration{},
	}
	return func(cmd *exec.Cmd) error {
		t.hook = t.node.Hooks().Node(0, dir, func(change func(*exec.Cmd) error) { wrap = change })
		t.chooseCalls()
		t.life.log.BeginRun()
		err := wrap(cmd)
		t.hook.Newest().Observe(t.life.observe)
		return err
	}
}

// chooseCalls sets the calls that the hook sees. A recording on the drive also works without the hook, so it must not require one.
func (t *Test) chooseCalls() {
	noDrive := func() diskcalls.Drive { return nil }
	switch trial := t.options.Trial; {
	case trial != nil:
		t.hook.Include(filecall.Changes()...)
		t.hook.Require(noDrive, trial.Name)
		if trial.CutsPower {
			t.hook.FollowAll(t.model.Follow)
		} else if trial.IsOnModel { // only a node with a follower is kept from io_uring, as it was in the recording
			t.hook.FollowAll(func(filecall.Effect, bool) <-chan struct{} { return nil })
		}
	case t.disk == nil:
		t.hook.FollowAll(t.follow)
		if t.options.SeesReads {
			t.hook.Require(noDrive, filecall.Open, filecall.Read)
		}
	default:
		t.hook.FollowIfPossible(t.follow)
		if t.options.SeesReads {
			t.hook.Include(filecall.Read)
		}
	}
}

func (t *Test) follow(e filecall.Effect, hasWaited bool) (wait <-chan struct{}) {
	t.leftovers.Follow(e, hasWaited)
	return t.model.Follow(e, hasWaited)
}

// HasLeftovers reports whether the recorded node has left unsynced data outside its folder.
func (t *Test) HasLeftovers() bool {
	exist, _ := t.leftovers.Result()
	return exist
}

// Limit says what the hook has changed for the recorded node, or returns "".
func (t *Test) Limit() string {
	if t.hook == nil || t.hook.RingRefusedAt().IsZero() {
		return ""
	}
	return nodedisk.RingRefused
}

// HasExited reports whether the node has ended by itself.
func (t *Test) HasExited() bool {
	return t.node.Node() != nil && slices.ContainsFunc(t.node.Node().Exits(), func(e cluster.Exit) bool { return !e.Killed })
}
