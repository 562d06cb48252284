package message

import (
	"strings"
)

var (
	// status matches what a client puts before the body of a response.
	status = pattern(`^.*?\b(?:status|response|HTTP) \d+(?: [A-Z][A-Za-z ]*)?(?:: |$)`)
	sample = pattern(`^(?:\S*\d(?: \([^)]*\))?: )?(?:\d+ of \d+ requests in a row failed: )?`)
	// transport matches the errors of a client that got no response.
	transport = pattern(`(?i)no (?:response|answer|acknowledgement)|deadline exceeded|context canceled|i/o timeout|Client\.Timeout|` +
		`connection (?:refused|reset|closed)|broken pipe|\bEOF$|no route to host|closed (?:network|idle) connection`)
	htmlPage = pattern(`(?i)^<(?:!doctype|html)`)
	htmlTag  = pattern(`(?i)<style.*?</style>|<[^>]*>?`)
)

// OfResponse returns the words of the service in the error of a request, and whether the service responded at all.
func OfResponse(problem string) (text string, hasResponded bool) {
	problem = sample().ReplaceAllString(OneLine(problem), "")
	prefix := status().FindString(problem)
	if prefix == "" && (problem == "" || transport().MatchString(problem)) {
		return "", false
	}
	body := problem[len(prefix):]
	if htmlPage().MatchString(body) {
		body = htmlTag().ReplaceAllString(body, " ")
	}
	if strings.HasPrefix(body, `"`) {
		body = strings.ReplaceAll(strings.Trim(body, `"`), `\"`, `"`)
	}
	if body == "null" {
		return "", true
	}
	return parseEntry(body).text, true
}

// JobFailure begins the error of a start that a job has prevented.
const JobFailure = "the job "

// OfFailedStart returns the output of a node that the error of its start quotes.
func OfFailedStart(problem string) Crash {
	_, ended, _ := strings.Cut(problem, " ended before it was ready (")
	_, output, _ := strings.Cut(ended, "): ")
	return Last(strings.Split(output, " | "))
}

// maxTallied bounds the memory for a service whose errors all differ.
const maxTallied = 100

// Tally counts the errors of requests by their normalized message. The zero value is empty.
type Tally struct {
	counts  map[string]int
	leading string // a key of counts
	example string // an error with that message
}

// Add counts an error, unless it has no message of the service.
func (t *Tally) Add(problem string) {
	text, _ := OfResponse(problem)
	key := Normalize(text)
	if key == "" || t.counts[key] == 0 && len(t.counts) == maxTallied {
		return
	}
	if t.counts == nil {
		t.counts = map[string]int{}
	}
	t.counts[key]++
	if lead := t.counts[key] - t.counts[t.leading]; lead > 0 || lead == 0 && key < t.leading {
		t.leading = key
		t.example = problem
	}
}

// Commonest returns an error with the commonest message, or "". The order of the errors does not decide a tie.
func (t *Tally) Commonest() string { return t.example }
