package reports

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"

	"chaosctl/metrics"
)

// unknown is printed for a missing number.
const unknown = "-"

// PrintTable prints plain columns that people and awk can read. It never shortens a cell. Columns are
// aligned to the left, except for those with the given indexes.
func PrintTable(w io.Writer, header []string, rows [][]string, rightAligned ...int) error {
	alignment := make(tw.Alignment, len(header))
	for i := range alignment {
		alignment[i] = tw.AlignLeft
		if slices.Contains(rightAligned, i) {
			alignment[i] = tw.AlignRight
		}
	}
	var text bytes.Buffer // Render does not report errors of its writer
	table := tablewriter.NewTable(&text,
		tablewriter.WithRenderer(renderer.NewBlueprint(tw.Rendition{
			Borders:  tw.BorderNone,
			Settings: tw.Settings{Separators: tw.SeparatorsNone, Lines: tw.LinesNone},
		})),
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAutoWrap(tw.WrapNone),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
		tablewriter.WithAlignment(alignment),
		tablewriter.WithPadding(tw.Padding{Right: "  ", Overwrite: true}),
		tablewriter.WithTrimSpace(tw.Off),
	)
	table.Header(header)
	err := table.Bulk(rows)
	if err == nil {
		err = table.Render()
	}
	if err != nil {
		return fmt.Errorf("format a table: %w", err)
	}
	var trimmed bytes.Buffer
	for line := range bytes.Lines(text.Bytes()) {
		trimmed.Write(bytes.TrimRight(line, " \n"))
		trimmed.WriteByte('\n')
	}
	_, err = w.Write(trimmed.Bytes())
	return err
}

// faultLabel returns the name of a fault, with its parameters if the campaign has several variants of it.
func faultLabel(s metrics.Summary, f metrics.FaultSummary) string {
	if slices.ContainsFunc(s.Faults, func(other metrics.FaultSummary) bool { return other.Fault == f.Fault && other.FaultSpec != f.FaultSpec }) {
		return f.FaultSpec
	}
	return f.Fault
}

// printFaults prints one line per fault. LOST counts acknowledged writes that no node holds. BOUND is
// the least convergence bound of a cycle.
func printFaults(w io.Writer, s metrics.Summary) error {
	rows := [][]string{}
	for _, f := range s.Faults {
		rows = append(rows, []string{
			printable(faultLabel(s, f)),
			fmt.Sprintf("%d/%d", f.TotalCycles, max(f.Planned, f.TotalCycles)),
			f.Verdict.String(),
			formatAcked(f),
			formatLost(f),
			formatBound(f.ConvergenceBound),
		})
	}
	return PrintTable(w, []string{"FAULT", "CYCLES", "VERDICT", "ACKED", "LOST", "BOUND"}, rows, 1, 3, 4, 5)
}

// formatAcked returns how many of the planned writes and deletes were acknowledged. It leaves out probes.
func formatAcked(f metrics.FaultSummary) string {
	return fmt.Sprintf("%d/%d", f.TotalOK, f.TotalWrites)
}

// formatLost returns the number of lost writes.
func formatLost(f metrics.FaultSummary) string {
	if !f.IsLossKnown() {
		return unknown
	}
	if f.Lost > 0 && f.Probes.OK > 0 { // probes can be lost, but formatAcked leaves them out
		return fmt.Sprintf("%d of %d", f.Lost, f.Checked())
	}
	return strconv.Itoa(f.Lost)
}

// describeLosses returns how many of the checked writes some faults lost. If that is unknown, it counts the acknowledged ones.
func describeLosses(failures []metrics.Failure, faults ...metrics.FaultSummary) string {
	var lost, acked, checked int
	isKnown := true
	for _, f := range faults {
		lost += f.Lost
		acked += f.TotalOK
		checked += f.Checked()
		isKnown = isKnown && (f.IsLossKnown() || f.KnownCycles > 0)
		if !f.IsLossKnown() && f.KnownCycles > 0 { // a known failure, such as a crash, has kept its writes from being checked
			checked -= f.Checked()
		}
	}
	if slices.ContainsFunc(faults, func(f metrics.FaultSummary) bool { return !f.CountsLosses() }) {
		return fmt.Sprintf("%d acknowledged writes", acked)
	}
	if !isKnown && lost == 0 {
		return fmt.Sprintf("%d acknowledged writes, of which an unknown number was lost", acked)
	}
	// The count has only writes that no node has in the end. It lacks a lost copy, and a lost write that a later one has replaced.
	if lost == 0 && slices.ContainsFunc(failures, func(f metrics.Failure) bool { return f.Signature == "data loss" }) {
		return fmt.Sprintf("%d checked writes", checked)
	}
	return fmt.Sprintf("%d of %d checked writes lost", lost, checked)
}

// formatSeconds returns "" for an unknown duration.
func formatSeconds(seconds float64) string {
	if seconds == 0 {
		return ""
	}
	duration := time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
	if duration > 10*time.Second {
		duration = duration.Round(time.Second)
	}
	return duration.String()
}

// formatBound rounds down, so that a bound below 1 never reads 1.000.
func formatBound(bound *float64) string {
	if bound == nil {
		return unknown
	}
	const epsilon = 1e-9 // 0.29*1000 is a little less than 290
	return strconv.FormatFloat(math.Floor(*bound*1000+epsilon)/1000, 'f', 3, 64)
}

func formatMilliseconds(ms *float64) string {
	switch {
	case ms == nil:
		return unknown
	case *ms < 10:
		return fmt.Sprintf("%.1fms", *ms)
	case *ms < 1000:
		return fmt.Sprintf("%.0fms", *ms)
	}
	return fmt.Sprintf("%.1fs", *ms/1000)
}
