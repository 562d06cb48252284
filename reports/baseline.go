package reports

import (
	"path/filepath"

	"chaosctl/metrics"
)

// BaselineFile is the name of the file with the speed of the system without faults, which not every campaign has.
const BaselineFile = "baseline.json"

// Baseline is the speed of a system without faults.
type Baseline struct {
	System string          `json:"system"`
	Nodes  int             `json:"nodes"`
	Speeds []metrics.Speed `json:"speeds"`
}

// WriteBaseline stores a baseline in the folder of a campaign.
func WriteBaseline(dir string, b Baseline) error {
	return writeWithFormat(filepath.Join(dir, BaselineFile), publicMode, b)
}

// ReadBaseline reads the baseline of a campaign.
func ReadBaseline(dir string) (b Baseline, err error) {
	err = readJSON(dir, BaselineFile, &b)
	return b, err
}
