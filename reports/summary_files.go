package reports

import (
	"fmt"
	"path/filepath"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
)

// SummaryFile is the name of the file with a campaign's summary.
const SummaryFile = "campaign-summary.json"

// WriteSummary writes a campaign's summary, and per fault a file in the format of the earlier harness.
func WriteSummary(dir string, s metrics.Summary) error {
	if err := writeTotals(dir, s); err != nil {
		return err
	}
	return writeJSON(filepath.Join(dir, SummaryFile), publicMode, s)
}

func writeTotals(dir string, s metrics.Summary) error {
	for i, f := range s.Faults {
		if f.Family != "" { // that format counts rows
			continue
		}
		if err := writeJSON(filepath.Join(dir, TotalsFile(s, i)), publicMode, f.LegacyTotals()); err != nil {
			return err
		}
	}
	return nil
}

// TotalsFile returns the name of the file with the LegacyTotals of a fault. Further variants of a fault are
// numbered from 2.
func TotalsFile(s metrics.Summary, fault int) string {
	name := s.Faults[fault].Fault
	variant := 1 + each.Count(s.Faults[:fault], func(f metrics.FaultSummary) bool { return f.Fault == name })
	name = filepath.Base(name)
	if variant > 1 {
		name = fmt.Sprintf("%s-%d", name, variant)
	}
	return "chaos-summary-" + name + ".json"
}
