package reports

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"chaosctl/metrics"
)

// PhaseFile returns the name of the file with the result of a phase of a release gate. Only phase 1 has a file per node.
func PhaseFile(phase int, node string) string {
	if node == "" {
		return fmt.Sprintf("phase%d.json", phase)
	}
	return fmt.Sprintf("phase%d-node-%s.json", phase, node)
}

// WritePhase writes the result of a phase.
func WritePhase(dir, file string, result json.RawMessage) error {
	return writeWithFormat(filepath.Join(dir, file), publicMode, result)
}

// GateSummary is the content of SummaryFile for a release gate. The summary covers all phases. Its faults and cycles are those of
// the last phase.
type GateSummary struct {
	metrics.Summary
	Phases []json.RawMessage `json:"phases"` // the content of all phase files
}

// WriteGateSummary writes the summary of a release gate, and per fault a file in the format of the earlier harness.
func WriteGateSummary(dir string, s GateSummary) error {
	if err := writeTotals(dir, s.Summary); err != nil {
		return err
	}
	return writeWithFormat(filepath.Join(dir, SummaryFile), publicMode, s)
}
