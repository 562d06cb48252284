package cli

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/verify"
)

// runFailure says why a run did not pass, as far as no single cycle shows it.
type runFailure struct {
	verify.Report              // without the parts that passed and without the cycles
	Results       []string     `json:"results"` // files with the results of phases that did not pass
	Logs          []string     `json:"logs"`    // folders with the logs of these phases
	Gates         []missedGate `json:"gates"`

	worstCycle metrics.Verdict // Pass if every cycle passed
}

// missedGate is a gate that did not pass, and the cycle that took longest.
type missedGate struct {
	metrics.GateResult
	Cycle int `json:"cycle"` // 0 if no cycle measured the time
}

// readRunFailure returns nil if the run passed, or if a single cycle explains its verdict.
func readRunFailure(run string) (*runFailure, error) {
	stored, err := reports.ReadRun(run)
	if err != nil {
		return nil, err
	}
	summary := metrics.Summarize(stored.Facts, stored.Records)
	cycles := &summary
	if !verify.HasCycles(run) {
		cycles = nil
	}
	f := &runFailure{
		Report: verify.Run(run, cycles), Results: []string{}, Logs: phaseLogs(run), Gates: missedGates(stored, summary), worstCycle: metrics.Pass,
	}
	f.removeCycles(summary)
	if worst := worstFault(summary); worst != nil {
		f.worstCycle = worst.Deciding().Worst()
	}
	if f.Verdict == metrics.Pass || len(f.Parts)+len(f.Gates) == 0 && (f.worstCycle != metrics.Pass || len(stored.Records) == 0) {
		f = nil
	}
	return f, nil
}

// phaseLogs returns the folders with logs of phases. Phases that passed have none.
func phaseLogs(run string) []string {
	dir := filepath.Join(absolute(run), "logs")
	found, _ := fs.Glob(os.DirFS(dir), "phase*") // the pattern is valid
	for i, name := range found {
		found[i] = filepath.Join(dir, name)
	}
	return found
}

func missedGates(stored reports.StoredRun, summary metrics.Summary) []missedGate {
	missed := []missedGate{}
	for i, g := range summary.Gates {
		if g.Verdict != metrics.Pass {
			missed = append(missed, missedGate{g, stored.Facts.Gates[i].SlowestCycle(stored.Records, g.Fault)})
		}
	}
	return missed
}

// removeCycles keeps only the phases that did not pass, and the reasons that do not belong to a part.
func (f *runFailure) removeCycles(summary metrics.Summary) {
	all := f.Parts
	f.Parts = []verify.Part{}
	for _, p := range all {
		f.Reasons = slices.DeleteFunc(f.Reasons, func(reason string) bool { return slices.Contains(p.Reasons(), reason) })
		switch {
		case p.File == reports.RecordsFile:
			f.Reasons = append(f.Reasons, summary.Reasons...)
		case p.Verdict != metrics.Pass:
			f.Parts = append(f.Parts, p)
			if path := filepath.Join(absolute(f.Directory), p.File); exists(path) {
				f.Results = append(f.Results, path)
			}
		}
	}
}

// cycle selects the cycle that explains the failure best. It returns false if only phases without cycles did not pass.
func (f *runFailure) cycle() (reports.CycleSelector, bool) {
	for _, g := range f.Gates {
		if g.Cycle > 0 && f.worstCycle != metrics.Fail {
			return reports.CycleSelector{Cycle: g.Cycle, Faults: []string{g.Fault}}, true
		}
	}
	return reports.CycleSelector{}, f.worstCycle != metrics.Pass || len(f.Parts) == 0
}

func (f *runFailure) print(env Env) error {
	w, style := env.Stdout, env.terminalStyle()
	if err := verify.Print(w, f.Report, style, false); err != nil {
		return err
	}
	next := ""
	for _, path := range f.Results {
		next += fmt.Sprintf("Result     %s\n", path)
	}
	for _, path := range f.Logs {
		next += fmt.Sprintf("Logs       %s\n", path)
	}
	for _, g := range f.Gates {
		if g.Cycle > 0 {
			next += fmt.Sprintf("Slowest    %s\n", env.showCommandLine(absolute(f.Directory), g.Fault, g.Cycle))
		}
	}
	if next != "" {
		next = "\n" + next
	}
	_, err := io.WriteString(w, next)
	return err
}
