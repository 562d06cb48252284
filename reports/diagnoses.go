package reports

import (
	"path/filepath"

	"chaosctl/metrics"
)

// DiagnosesFile has the results of a campaign's trials. They come later than the records of the cycles that they explain.
const DiagnosesFile = "diagnoses.json"

type diagnosesFile struct {
	Diagnoses []metrics.Diagnosis `json:"diagnoses"`
}

// WriteDiagnoses replaces the diagnoses of a campaign.
func WriteDiagnoses(dir string, all []metrics.Diagnosis) error {
	return writeWithFormat(filepath.Join(dir, DiagnosesFile), publicMode, diagnosesFile{all})
}

// ReadDiagnoses returns none if the file is missing or damaged. Failures then have no cause, and none counts as known by a trial.
func ReadDiagnoses(dir string) []metrics.Diagnosis {
	var file diagnosesFile
	if readJSON(dir, DiagnosesFile, &file) != nil {
		return nil
	}
	return file.Diagnoses
}
