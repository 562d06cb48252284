package reports

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"chaosctl/metrics"
)

// The elements of a JUnit file, in the order and with the attributes that its common schemas require.
type (
	junitFile struct {
		XMLName xml.Name     `xml:"testsuites"`
		Suites  []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		ID         int             `xml:"id,attr"`
		Name       string          `xml:"name,attr"`
		Package    string          `xml:"package,attr"`
		Hostname   string          `xml:"hostname,attr"`
		Timestamp  string          `xml:"timestamp,attr"`
		Tests      int             `xml:"tests,attr"`
		Failures   int             `xml:"failures,attr"`
		Errors     int             `xml:"errors,attr"`
		Skipped    int             `xml:"skipped,attr,omitempty"`
		Time       string          `xml:"time,attr"`
		Properties []junitProperty `xml:"properties>property"`
		Cases      []junitCase     `xml:"testcase"`
		Out        string          `xml:"system-out"`
		Err        string          `xml:"system-err"`

		class string // of its test cases
	}
	junitProperty struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		Time    string        `xml:"time,attr"`
		Failure *junitProblem `xml:"failure"`
		Error   *junitProblem `xml:"error"`
		Skip    *junitSkip    `xml:"skipped"`

		verdict metrics.Verdict
	}
	junitProblem struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes a test suite per fault, with a test case for each check that decided a verdict. Each campaign has one
// more suite, with its gates and the failures of a search.
// Inconclusive results are errors, so that a file without failures and errors proves a pass.
func WriteJUnit(w io.Writer, summaries ...metrics.Summary) error {
	var file junitFile
	for _, s := range summaries {
		file.Suites = append(file.Suites, campaignSuite(s))
		for _, f := range s.Faults {
			file.Suites = append(file.Suites, faultSuite(s, f))
		}
	}
	for i := range file.Suites {
		file.Suites[i].ID = i
	}
	text, err := xml.MarshalIndent(file, "", "  ") // replaces characters that XML 1.0 does not allow
	if err != nil {
		return fmt.Errorf("format a JUnit file: %w", err)
	}
	// CI runners take "##[" for a command. With a character reference, the text need not change on its way to stdout.
	_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, strings.ReplaceAll(string(text), "##", "#&#35;"))
	return err
}

func campaignSuite(s metrics.Summary) junitSuite {
	suite := newSuite(s, s.CampaignID, s.DurationS)
	suite.class = "chaosctl.campaign" // the same in each run, so that CI systems can show the history of a test
	for _, f := range titledFailures(s) {
		if s.Search != nil {
			suite.addFailure(printable(f.Heading(f.Title)), s, f)
		}
	}
	explained := metrics.Pass
	for _, f := range s.Faults {
		explained = metrics.Merge(explained, f.Verdict)
	}
	for _, g := range s.Gates {
		explained = metrics.Merge(explained, g.Verdict)
		suite.add(g.Gate, g.Verdict, describeGate(g), "")
	}
	addKnownCases(&suite, s)
	for _, note := range s.Notes {
		if s.KindOfNote(note) == metrics.LabNote {
			suite.addSkipped("sandbox", note)
		}
	}
	reasons := s.Reasons
	if others := otherReasons(s); len(others) > 0 {
		reasons, explained = others, metrics.Pass
	}
	suite.addCompleteness(s.Verdict, explained, reasons)
	return suite
}

// otherReasons returns the reasons that concern neither a fault nor a gate, such as a failed phase.
func otherReasons(s metrics.Summary) (others []string) {
	for _, r := range s.ReasonsInParts() {
		if r.Fault == "" && r.Gate == "" {
			others = append(others, r.Text)
		}
	}
	return others
}

func faultSuite(s metrics.Summary, f metrics.FaultSummary) junitSuite {
	suite := newSuite(s, cmp.Or(f.FaultSpec, f.Fault), f.DurationS)      // legacy records have no parameters
	suite.class = "chaosctl." + strings.ReplaceAll(suite.Name, ".", "_") // a dot would begin a new package
	if f.Control {
		suite.Properties = append(suite.Properties, junitProperty{"control", "true"})
	}
	covered := suite.addFailuresOf(s, f)
	explained := metrics.Pass
	for _, c := range f.Checks {
		if c.GatingVerdict == metrics.Fail && (isOnlyFirstFault(s, f) || slices.Contains(covered, c.Checker)) {
			explained = metrics.Fail
			continue
		}
		if c.Gating == 0 {
			continue
		}
		verdict := c.GatingVerdict
		if f.Verdict == metrics.Pass { // a campaign tolerates a few cycles without coverage
			verdict = metrics.Pass
		}
		explained = metrics.Merge(explained, verdict)
		suite.add(c.Checker, verdict, cyclesByVerdict(c, f.TotalCycles)+": "+c.Reason, strings.Join(c.ExampleKeys, " "))
	}
	var reasons []string
	for _, r := range s.ReasonsInParts() {
		if r.Fault == f.Fault {
			reasons = append(reasons, r.Text)
		}
	}
	suite.addCompleteness(f.Verdict, explained, reasons)
	return suite
}

func newSuite(s metrics.Summary, name string, seconds float64) junitSuite {
	timestamp := cmp.Or(s.StartedAt.UTC(), s.CompletedAt.UTC()) // schemas require one; year 1 if both are unknown
	return junitSuite{
		Name: cmp.Or(name, "unnamed"), Package: "chaosctl", Hostname: "localhost", // what the schema prescribes for an unknown host
		Timestamp: timestamp.Format("2006-01-02T15:04:05"), Time: strconv.FormatFloat(seconds, 'f', 3, 64),
		Properties: []junitProperty{
			{"campaign", s.CampaignID}, {"ref", s.AIMemoryGitRef}, {"verdict", s.Verdict.String()},
			{"service", s.Service.Name}, {"service_version", s.Service.Version},
		},
	}
}

func (suite *junitSuite) add(name string, verdict metrics.Verdict, message, text string) {
	c := junitCase{Name: name, Class: suite.class, Time: "0", verdict: verdict}
	problem := &junitProblem{Message: message, Type: verdict.String(), Text: text}
	suite.Tests++
	switch verdict {
	case metrics.Pass:
	case metrics.Fail:
		c.Failure = problem
		suite.Failures++
	default:
		c.Error = problem
		suite.Errors++
	}
	suite.Cases = append(suite.Cases, c)
}

func (suite *junitSuite) addFailure(name string, s metrics.Summary, f metrics.Failure) {
	suite.add(name, metrics.Fail, printable(f.Headline()), strings.Join(failureLines(s, f, Style{}), "\n"))
}

// addFailuresOf adds the failures whose example has a named fault, and returns the checkers that they cover. A case has the name
// of its checker, as it does when it passes.
func (suite *junitSuite) addFailuresOf(s metrics.Summary, fault metrics.FaultSummary) (covered []string) {
	for _, f := range titledFailures(s) {
		if s.Search != nil || f.Fault != fault.FaultSpec || fault.Verdict != metrics.Fail {
			continue
		}
		name := f.Checker
		if slices.Contains(covered, name) {
			name += ": " + printable(f.Heading(string(f.Signature)))
		}
		suite.addFailure(name, s, f)
		covered = slices.Concat(covered, []string{f.Checker}, f.Following)
	}
	return covered
}

// addCompleteness adds a test case that does not pass if the others do not explain the verdict, for example because
// records are missing.
func (suite *junitSuite) addCompleteness(verdict, explained metrics.Verdict, reasons []string) {
	if metrics.Merge(verdict, explained) == explained {
		verdict = metrics.Pass
	}
	suite.add("complete", verdict, strings.Join(reasons, "; "), "")
}
