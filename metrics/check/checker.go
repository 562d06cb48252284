package check

import (
	"fmt"
	"regexp"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
)

// Checker decides one property of a cycle.
type Checker struct {
	Name       string // lower case, such as acked_lost
	Definition string // one sentence that says when the property holds
	// Title names a failure for people, as in "Acknowledged writes are lost". Signature identifies it across builds, and
	// checkers that see one defect may share it. By default, both come from Name.
	Title     string
	Signature metrics.Signature
	// Guarantee names the guarantee that a failure breaks: a word of --guarantees, such as durable, or one of the author's own. If
	// it is a word of --guarantees that the system does not promise, findings are only reported.
	Guarantee  string
	Family     string // of the workloads that it judges, such as history.Rows; empty for all
	ReportOnly bool   // its findings do not decide the verdict, unless they are errors
	// Check judges a cycle from its history alone. It may run for several cycles at a time, and on parts of a history.
	Check    func(*Cycle) metrics.Finding
	Decisive Decisive

	builtin string // its name in All, if it comes from there
}

// Limits of the texts of a checker, in bytes.
const (
	maxName       = 64
	maxTitle      = 200
	maxDefinition = 500
)

// The names of failures that several checkers share.
const (
	dataLoss      = "data loss"
	staleData     = "stale read"
	diverged      = "divergence"
	divergedTitle = "The nodes do not converge"
)

// Validate returns an error if the checker is incomplete, or if records and pages cannot hold its texts.
func (c Checker) Validate() error {
	word := regexp.MustCompile(fmt.Sprintf(`^[a-z][a-z0-9_-]{0,%d}$`, maxName-1))
	rule := fmt.Sprintf("must be a lower-case letter and at most %d more letters, digits, _ or -", maxName-1)
	problem := ""
	switch {
	case !word.MatchString(c.Name):
		problem = "its name " + rule
	case c.Name == metrics.StoredRecordCheck:
		problem = "its name is reserved"
	case strings.TrimSpace(c.Definition) == "":
		problem = "it needs a definition: one sentence that says when its property holds"
	case clip.Line(c.Definition, maxDefinition) != c.Definition, clip.Line(c.Decisive.Note, maxDefinition) != c.Decisive.Note:
		problem = fmt.Sprintf("its definition and its note must each be one line of at most %d bytes", maxDefinition)
	case clip.Line(c.Title, maxTitle) != c.Title, clip.Line(string(c.Signature), maxTitle) != string(c.Signature):
		problem = fmt.Sprintf("its title and its signature must each be one line of at most %d bytes", maxTitle)
	case c.Guarantee != "" && !word.MatchString(c.Guarantee):
		problem = "its guarantee " + rule
	case c.Family != "" && !word.MatchString(c.Family):
		problem = "its family " + rule
	case c.Check == nil:
		problem = "it needs a Check function"
	case !c.Decisive.isValid():
		problem = "its decisive event has an unknown value or a negative rank"
	default:
		return nil
	}
	return fmt.Errorf("invalid checker %q: %s", c.Name, problem)
}

func (c Checker) judges(family string) bool { return c.Family == "" || c.Family == family }
