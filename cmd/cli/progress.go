package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/input/message"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// heartbeat is the longest time without output if there is no progress bar.
const heartbeat = 30 * time.Second

// progress shows on stderr how far a campaign is: a bar on a terminal, else one line per cycle.
type progress struct {
	campaign runner.Campaign
	now      func() time.Time
	verbose  bool
	began    time.Time
	start    func() // prints the first line
	done     chan struct{}
	wait     sync.WaitGroup

	mu          sync.Mutex // guards the fields below
	out         io.Writer
	bar         *bar              // nil without a terminal
	problems    *problemAnnouncer // nil for a log, which scripts read
	cycles      int               // finished
	acked       int               // in finished cycles
	running     map[int]int       // acknowledged writes of the running cycles, by shard
	delays      []string          // the reasons that showDelayLocked has printed, normalized
	lastPrint   time.Time
	hasEstimate bool
	stage       *event.Event         // the last stage that started
	stages      map[int]runningStage // by shard
	sweep       sweepProgress
}

// runningStage is the stage of a cycle that has not finished.
type runningStage struct {
	event.Event
	began time.Time
}

func (env Env) newProgress(c runner.Campaign, quiet, verbose bool) *progress {
	p := &progress{campaign: c, now: env.Now, verbose: verbose, out: env.Stderr, done: make(chan struct{}), lastPrint: env.Now()}
	p.began, p.running = p.lastPrint, map[int]int{}
	p.stages = map[int]runningStage{}
	if env.StderrTTY {
		p.problems = &problemAnnouncer{style: reports.Style{ASCII: !env.hasUnicode()}}
	}
	switch {
	case quiet:
		p.out, p.start = io.Discard, func() {}
	case env.StderrTTY && !verbose && env.Getenv("TERM") != "dumb":
		p.start = func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.bar = newBar(env.Stderr, p.planned(), env.Getenv("NO_COLOR") == "")
		}
	default:
		p.start = func() {
			p.println(fmt.Sprintf("campaign=%s seed=%s faults=%d cycles=%s", c.ID, c.Seed, len(c.Faults), p.limit()))
			p.wait.Go(p.printHeartbeats)
		}
	}
	return p
}

// planned returns the number of cycles, or -1 if it is not known.
func (p *progress) planned() int {
	if p.campaign.For > 0 {
		return -1
	}
	return p.campaign.Cycles * len(p.campaign.Faults)
}

// isTimed reports whether time ends the campaign, and not a number of cycles.
func (p *progress) isTimed() bool {
	return p.campaign.For > 0 && (p.campaign.For != runner.MaxFor || p.campaign.Cycles >= runner.MaxCycles)
}

// limit returns the number of planned cycles or the time limit.
func (p *progress) limit() string {
	if p.isTimed() {
		return unknown + " for=" + p.campaign.For.String()
	}
	if p.campaign.For > 0 {
		return strconv.Itoa(p.campaign.Cycles)
	}
	return strconv.Itoa(p.planned())
}

// lastCycle returns the number of a fault's last cycle, or "" if it is not known.
func (p *progress) lastCycle() string {
	if p.campaign.For > 0 {
		return ""
	}
	return "/" + strconv.Itoa(p.campaign.First+p.campaign.Cycles-1)
}

// close ends the output.
func (p *progress) close() {
	close(p.done)
	p.wait.Wait()
	if p.bar != nil {
		p.bar.close()
	}
}

func (p *progress) println(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.printLocked(text)
}

func (p *progress) printLocked(text string) {
	p.lastPrint, text = p.now(), termtext.Escape(text)
	if p.bar != nil {
		_ = p.bar.Clear()
		fmt.Fprintln(p.out, text)
		return
	}
	fmt.Fprintf(p.out, "%s %s\n", p.lastPrint.UTC().Format(time.RFC3339), text)
}

// showDelayLocked prints a few different reasons, and none once the service has worked. Each cluster would repeat them.
func (p *progress) showDelayLocked(reason string) {
	const maxDelays = 10
	key := message.Normalize(reason)
	if p.acked == 0 && len(p.delays) < maxDelays && !slices.Contains(p.delays, key) {
		p.delays = append(p.delays, key)
		p.printLocked("waiting=" + strconv.Quote(message.Shorten(reason)))
	}
}

func (p *progress) handle(e event.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e.Type {
	case event.StageStarted, event.LoadProgressed:
		p.stage, p.running[e.Shard] = &e, e.Acked
		p.trackStageLocked(e)
		if p.verbose && e.Type == event.StageStarted {
			p.printLocked(formatStage(e))
		}
	case event.CycleFinished:
		p.addLocked(*e.Record)
		delete(p.running, e.Shard)
		if p.stages[e.Shard].Cycle <= e.Record.Cycle { // the result of a worker may come after its next cycle has begun
			delete(p.stages, e.Shard)
		}
		if p.bar == nil || e.Record.Verdict == metrics.Error || e.Record.Verdict == metrics.Inconclusive {
			p.printLocked(formatCycle(*e.Record, p.lastCycle()))
		}
		p.announceLocked(*e.Record)
		p.estimateReplayLocked(*e.Record)
	case event.CycleRevised:
		p.printLocked(formatCycle(*e.Record, p.lastCycle()) + " revised=true")
		p.announceLocked(*e.Record)
	case event.StartDelayed:
		p.showDelayLocked(e.Message)
	case event.WorkersChanged:
		p.printLocked("workers=" + strconv.Quote(e.Message))
	case event.TrialFinished:
		if p.bar == nil { // they would push the problems off the screen
			p.printLocked(fmt.Sprintf("minimizing=%d %s", e.Cycle, e.Message))
		}
	case event.SweepAdvanced:
		p.sweep.advance(e)
	case event.ControlStarted:
		if p.bar == nil {
			p.printLocked("control=" + strconv.Quote(e.Message))
		}
	case event.RoundOverdue:
		p.printLocked(p.formatSuspicion(e))
	case event.ShardStopped, event.SeededLossChecked:
		delete(p.stages, e.Shard)
	case event.ShardDied:
		delete(p.stages, e.Shard)
		p.printLocked("shard_died=" + strconv.Quote(e.Error))
	}
	if p.bar != nil {
		p.bar.show(p.cycles, p.describeLocked())
	}
}

func (p *progress) trackStageLocked(e event.Event) {
	stage, isKnown := p.stages[e.Shard]
	if !isKnown || e.Type == event.StageStarted {
		stage.began = p.now()
	}
	stage.Event = e
	p.stages[e.Shard] = stage
}

// slowestStageLocked returns the running stage that began first. The campaign waits for that one if it seems to hang.
func (p *progress) slowestStageLocked() (slowest runningStage, exists bool) {
	if len(p.stages) == 0 {
		return slowest, false
	}
	return slices.MinFunc(slices.Collect(maps.Values(p.stages)), func(a, b runningStage) int {
		return cmp.Or(a.began.Compare(b.began), cmp.Compare(a.Shard, b.Shard))
	}), true
}

// describeLocked returns the text beside the bar: how much of the sweep or of the time is over, and what is being tested.
func (p *progress) describeLocked() string {
	if p.sweep.isRunning() {
		return p.sweep.String()
	}
	var share string
	if p.isTimed() {
		share = fmt.Sprintf("%d %% of %v  ", min(100, 100*p.now().Sub(p.began)/p.campaign.For), p.campaign.For)
	}
	acked := p.acked
	for _, n := range p.running {
		acked += n
	}
	if p.stage == nil {
		return share + "starting"
	}
	shown := *p.stage
	_, isRunning := p.stages[shown.Shard]
	if slowest, exists := p.slowestStageLocked(); exists && !isRunning {
		shown = slowest.Event
	}
	return share + fmt.Sprintf("%s, cycle %d, %d writes", reports.PlainFault(shown.Fault), shown.Cycle, acked)
}

func (p *progress) formatSuspicion(e event.Event) string {
	symptom := cmp.Or(e.Damage, "no recovery")
	if p.bar != nil {
		return fmt.Sprintf("? cycle %d: confirming a problem: %s", e.Cycle, symptom)
	}
	return fmt.Sprintf("suspect=%d symptom=%q fault=%q", e.Cycle, symptom, e.FaultWindow.Fault)
}

func (p *progress) announceLocked(r metrics.Record) {
	if p.problems == nil {
		return
	}
	for _, line := range p.problems.add(r) {
		p.printLocked(line)
	}
}

// estimateReplayLocked says after the first pass of a replay how long the others will take.
func (p *progress) estimateReplayLocked(r metrics.Record) {
	task := p.campaign.Repeat
	if task == nil || task.Rate.Failed == 0 || p.hasEstimate || r.Verdict != metrics.Pass || r.FaultSpec != task.Schedule {
		return
	}
	p.hasEstimate = true
	needed := task.Needed()
	tries := needed
	for _, v := range task.Variations {
		tries += v.Tries
	}
	clusters := max(p.campaign.Parallel, len(p.running)+1)
	perTry := time.Duration(r.DurationMS*float64(time.Millisecond)) * time.Duration(1+len(task.Before))
	estimate := perTry * time.Duration((tries-1+clusters-1)/clusters)
	p.printLocked(fmt.Sprintf("passes_needed=%d time_left=%v", needed, (estimate + time.Second - 1).Truncate(time.Second)))
}

// countResumed adds a finished cycle of a resumed campaign to the progress.
func (p *progress) countResumed(r metrics.Record) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.addLocked(r)
}

func (p *progress) addLocked(r metrics.Record) {
	if r.Purpose != metrics.ForRegression || p.campaign.For > 0 { // else it comes on top of the planned cycles
		p.cycles++
	}
	p.acked += r.Acked
	p.sweep.add(r)
}

// printHeartbeats prints a line whenever nothing else was printed for a while.
func (p *progress) printHeartbeats() {
	ticks := time.Tick(heartbeat / 10)
	for {
		select {
		case <-p.done:
			return
		case <-ticks:
			p.printHeartbeat()
		}
	}
}

func (p *progress) printHeartbeat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now().Sub(p.lastPrint) < heartbeat {
		return
	}
	line := fmt.Sprintf("alive=true cycles=%d/%s", p.cycles, p.limit())
	if p.isTimed() {
		line = fmt.Sprintf("alive=true cycles=%d elapsed=%v for=%v", p.cycles, p.now().Sub(p.began).Round(time.Second), p.campaign.For)
	}
	if slowest, exists := p.slowestStageLocked(); exists {
		line += fmt.Sprintf(" %s stage_for=%v", formatStage(slowest.Event), p.now().Sub(slowest.began).Round(time.Second))
	}
	p.printLocked(line)
}

func formatStage(e event.Event) string {
	return fmt.Sprintf("cycle=%d fault=%s stage=%s acked=%d", e.Cycle, e.Fault, e.Stage, e.Acked)
}

// formatCycle describes a finished cycle in logfmt. Scripts read it: a key keeps its meaning, and new keys go to the end.
func formatCycle(r metrics.Record, last string) string {
	counts := []string{formatCount(r.CountNode0), formatCount(r.CountNode1), formatCount(r.CountNode2)}
	if r.Purpose == metrics.ForRegression { // it is no cycle of a named fault
		last = ""
	}
	converged := unknown
	if ms, ok := r.ConvergenceTime(); ok {
		converged = strconv.FormatFloat(ms, 'f', 0, 64)
	}
	line := fmt.Sprintf("cycle=%d%s fault=%s ok=%d quorum_not_met=%d fail=%d counts=%s bound=%s converge_ms=%s result=%s",
		r.Cycle, last, r.Fault, r.OK, r.QuorumNotMet, r.Fail, strings.Join(counts, ","),
		formatDecimal(r.ConvergenceBound, 3), converged, r.Verdict)
	if r.Host != "" {
		line += " host=" + oneLine(r.Host)
	}
	if len(r.Flags) > 0 {
		line += " flags=" + strings.Join(r.Flags, ",")
	}
	if r.HarnessError != nil {
		line += " error=" + strconv.Quote(*r.HarnessError)
	}
	if r.Probes != nil {
		line += fmt.Sprintf(" probes=%d checked=%d", r.Probes.OK, r.Checked())
	}
	if len(r.Counts) > len(counts) {
		line += " all_rows=" + strings.Join(each.Map(r.Counts, formatCount), ",")
	}
	if metrics.HasOnlyKnownFailures(r) {
		line += " known=true"
	}
	if r.Purpose == metrics.ForRegression {
		line += " regression=true"
	}
	var failed []string
	for _, f := range r.Findings {
		if f.Gating && f.Verdict == metrics.Fail {
			failed = append(failed, f.Checker+" failed")
		}
	}
	if len(failed) > 0 {
		line += " why=" + strconv.Quote(strings.Join(failed, ", "))
	}
	return line
}
