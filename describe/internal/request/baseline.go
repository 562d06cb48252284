package request

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster"
	"chaosctl/internal/network/reply"
)

const (
	// recordedSuccesses of a step precede the faults: they come from the warm-up, the first liveness check and the first runs.
	recordedSuccesses = 3
	// maxErrorsInARow separates a passing error from a lasting refusal, such as "sold out".
	maxErrorsInARow = 10
)

// formRoute matches the usual addresses of forms. Frameworks redirect to the root if they do not know the previous page.
var formRoute = regexp.MustCompile(`(?i)^GET /$|/(new|edit|form|sign[-_]?(up|in)|register|login|error)/?$`)

// Baseline finds the errors that an application reports with the status of a success. The zero value is ready, and it is safe for
// concurrent use.
//
// A response that merely differs from the recorded ones stays an acknowledgement. For example, {"already": true} promises that the work
// is done, and a bug may hide behind it.
type Baseline struct {
	mu    sync.Mutex
	steps map[*Request]*recording
}

// recording has the first responses to a step.
type recording struct {
	shapes       []reply.Shape
	successes    int
	errorsInARow int
}

// Judge makes the outcome of a change unknown if its response reports an error, or newly leads back to a form. The lines are the requests
// of the operation so far. It also reports whether the error is usual for the step, so that it is probably a refusal.
func (b *Baseline) Judge(got Response, lines []string) (_ Response, isUsual bool) {
	isHTTPSuccess := got.IsOK() && got.Header != nil && got.Code < http.StatusBadRequest
	if !isHTTPSuccess || got.request.IsRead() || got.request.hasOwnCondition() {
		return got, false
	}
	location := got.Resolve(got.Header.Get("Location"))
	shape := reply.Of(got.Code, location, []byte(got.Text))
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.recordingOf(got.request)
	if r.successes < recordedSuccesses && !slices.Contains(r.shapes, shape) {
		r.shapes = append(r.shapes, shape)
	}
	isRecorded := slices.Contains(r.shapes, shape)
	if !shape.HasError && (isRecorded || !r.returnsToForm(shape, got.Text, lines)) {
		r.successes++
		r.errorsInARow = 0
		return got, false
	}
	r.errorsInARow++
	text := got.tail()
	if got.IsRedirect() {
		text, _, _ = strings.Cut("redirect to "+got.Header.Get("Location"), "?") // a query may have a token
	}
	got.Rejection = fmt.Errorf("status %d reports an error (if it is a success, add expect to %s): %s", got.Code, got.request.path, text)
	got.Result = cluster.WriteResult{Outcome: cluster.Unknown, Code: got.Code, Err: got.Rejection}
	return got, isRecorded || r.errorsInARow > maxErrorsInARow
}

// recordingOf needs mu.
func (b *Baseline) recordingOf(step *Request) *recording {
	if b.steps == nil {
		b.steps = map[*Request]*recording{}
	}
	if b.steps[step] == nil {
		b.steps[step] = &recording{}
	}
	return b.steps[step]
}

// returnsToForm reports whether a response redirects to a form, or shows one although the step has always redirected.
func (r *recording) returnsToForm(shape reply.Shape, body string, lines []string) bool {
	if shape.Location == "" {
		return strings.Contains(body, "<form") && !slices.ContainsFunc(r.shapes, func(s reply.Shape) bool { return s.Location == "" })
	}
	return formRoute.MatchString(shape.Location) || slices.ContainsFunc(lines, func(line string) bool {
		_, target, _ := strings.Cut(line, " ")
		return reply.Of(http.StatusFound, target, nil).Location == shape.Location
	})
}

// hasOwnCondition reports whether the description says more about a success than its status.
func (r *Request) hasOwnCondition() bool {
	return len(r.conditions) > 0 || slices.ContainsFunc(r.spec.OK, func(pattern string) bool { return kindOf(pattern) == inText })
}
