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
			strconv.Itoa(ackedWrites(f)),
			formatLost(f),
			formatBound(f.ConvergenceBound),
		})
	}
	return PrintTable(w, []string{"FAULT", "CYCLES", "VERDICT", "ACKED", "LOST", "BOUND"}, rows, 1, 3, 4, 5)
}

// ackedWrites is the one count that people see: the sum of Record.Checked.
func ackedWrites(f metrics.FaultSummary) int { return f.Acked + f.Probes.OK }

// formatLost returns the number of lost writes.
func formatLost(f metrics.FaultSummary) string {
	if !f.IsLossKnown() {
		return unknown
	}
	return strconv.Itoa(f.Lost)
}

// describeLosses returns how many acknowledged writes some faults lost.
func describeLosses(faults ...metrics.FaultSummary) string {
	lost, acked, isKnown := 0, 0, true
	for _, f := range faults {
		lost, acked, isKnown = lost+f.Lost, acked+ackedWrites(f), isKnown && f.IsLossKnown()
	}
	if slices.ContainsFunc(faults, func(f metrics.FaultSummary) bool { return !f.CountsLosses() }) {
		return fmt.Sprintf("%d acknowledged writes", acked)
	}
	if !isKnown && lost == 0 {
		return fmt.Sprintf("%d acknowledged writes, of which an unknown number was lost", acked)
	}
	return fmt.Sprintf("%d of %d acknowledged writes lost", lost, acked)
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
