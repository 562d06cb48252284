package reports

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/goccy/go-yaml"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/yamlfile"
	"chaosctl/metrics"
)

// storedSummary are the fields of SummaryFile that describe the campaign. The earlier harness wrote the first three, or people did after the
// campaign, so that they may have any type.
type storedSummary struct {
	CampaignID  storedText `json:"campaign_id"`
	Ref         storedText `json:"ai_memory_git_ref"`
	CompletedAt storedTime `json:"completed_at"`

	StartedAt   storedTime          `json:"started_at"`
	DurationS   float64             `json:"duration_s"`
	Schema      storedText          `json:"schema"`
	Planned     int                 `json:"planned"`
	SeededLoss  *metrics.SeededLoss `json:"seeded_loss"`
	LossControl *metrics.SeededLoss `json:"loss_control"`
	Stopped     string              `json:"stopped"`
	Config      json.RawMessage     `json:"config"`

	Program     storedText            `json:"program"`
	Replay      *metrics.Repetition   `json:"replay"`
	Regressions []metrics.Repetition  `json:"regressions"`
	Unconfirmed []metrics.Unconfirmed `json:"unconfirmed"`
	Failures    json.RawMessage       `json:"failures"`
	Search      json.RawMessage       `json:"search"`
}

// targets returns those of a search, or nil.
func (s storedSummary) targets() *metrics.TargetSummary {
	var search metrics.SearchSummary
	_ = json.Unmarshal(s.Search, &search) // people may have used the key for something else
	return search.Targets
}

// ReproducersFolder holds the reproducers of a campaign.
const ReproducersFolder = "reproducers"

// reproduced returns the failures whose reproducers still exist. The campaign may have moved since it named them.
func (s storedSummary) reproduced(run string) (found []metrics.Failure) {
	var failures []metrics.Failure
	_ = json.Unmarshal(s.Failures, &failures) // people may have used the key for something else
	for _, f := range failures {
		inRun, _ := filepath.Abs(filepath.Join(run, ReproducersFolder, filepath.Base(f.Reproducer)))
		for _, path := range []string{inRun, f.Reproducer} {
			if info, err := os.Stat(path); err == nil && !info.IsDir() {
				f.Reproducer = path
				f.Needs = readNeeds(path)
				found = append(found, f)
				break
			}
		}
	}
	return found
}

// readNeeds reads a reproducer again, because minimize may have changed it since the summary was written.
func readNeeds(path string) []string {
	var file struct {
		Needs []string `yaml:"needs"`
	}
	text, err := textfile.Read(path, yamlfile.MaxSize)
	if err != nil {
		return nil
	}
	if root, err := yamlfile.Parse(text, "failure"); err != nil || root == nil || yaml.NodeToValue(root, &file) != nil {
		return nil // replay names the mistake
	}
	return file.Needs
}

// storedText is a string or a number. Other values are unknown.
type storedText string

// UnmarshalJSON implements json.Unmarshaler.
func (t *storedText) UnmarshalJSON(text []byte) error {
	var number json.Number
	if json.Unmarshal(text, (*string)(t)) != nil && json.Unmarshal(text, &number) == nil {
		*t = storedText(number)
	}
	return nil
}

// storedTime is a time in a common format. Other values are unknown.
type storedTime struct{ time.Time }

// UnmarshalJSON implements json.Unmarshaler.
func (t *storedTime) UnmarshalJSON(value []byte) error {
	var text string
	if json.Unmarshal(value, &text) == nil {
		t.Time = ParseTime(text)
	}
	return nil
}

// ParseTime returns the zero time if a text is in no common format. Times without a zone are UTC.
func ParseTime(text string) time.Time {
	for _, layout := range []string{
		time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", "2006-01-02 15:04:05Z07:00", time.DateTime, "2006-01-02 15:04:05 MST", time.UnixDate, time.RFC1123, time.RFC1123Z,
	} {
		if t, err := time.Parse(layout, text); err == nil {
			return t
		}
	}
	return time.Time{}
}
