package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"unicode"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/describe/internal/jq"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/clip"
)

// Response is the judged response to a request.
type Response struct {
	Code   int         // status or exit code
	Header http.Header // nil unless an HTTP response has arrived
	Text   string      // the body, stdout, or the value of a method
	Stderr string
	// BodyErr says why chaosctl cannot read the body. Text is then empty. The response is still ok if its status suffices.
	BodyErr error
	// HadCookies is set if the service has responded to a request with cookies from the jar.
	HadCookies bool

	Result cluster.WriteResult // the outcome
	Saved  map[string]any
	// Rejection says why an ok response missed a condition, or lacks a value to save. The outcome is then unknown.
	Rejection error

	request     *Request
	url         string   // of an HTTP request
	command     []string // that has run
	hasMessages bool     // Call.Each has got the body
	isUnseen    bool     // the service has not seen the request
}

// Failure is the error of a complete response that is not ok, or of which a condition is false.
type Failure struct {
	text        string
	isNotLeader bool
}

func (f *Failure) Error() string { return f.text }

// Is matches cluster.ErrNotLeader for a response under not_leader.
func (f *Failure) Is(target error) bool { return f.isNotLeader && target == cluster.ErrNotLeader }

// IsFailure reports whether an error is a *Failure. After other errors, the state of the service is not known.
func IsFailure(err error) bool {
	var failure *Failure
	return errors.As(err, &failure)
}

// IsOK reports whether the request has succeeded.
func (r Response) IsOK() bool { return r.Result.Outcome == cluster.Acknowledged }

// IsRedirect reports whether the response sends the client to another address.
func (r Response) IsRedirect() bool {
	return r.Code >= http.StatusMultipleChoices && r.Code < http.StatusBadRequest && r.Header.Get("Location") != ""
}

// IsListed reports whether the description of the request expects this very response.
func (r Response) IsListed() bool {
	return r.WasSent() && r.Result.Err == nil && r.request.classifier.isListed(r)
}

// Err returns why the request has not succeeded, or nil.
func (r Response) Err() error {
	isStep := r.request.rules.category == step
	switch err := r.Result.Err; {
	case r.IsOK():
		return nil
	case r.Rejection != nil:
		return r.Rejection
	case err != nil && isStep && r.tail() != "":
		return fmt.Errorf("%w: %s", err, r.tail())
	case err != nil:
		return err
	case !isStep:
		return &Failure{text: fmt.Sprintf("response %d: %s", r.Result.Code, cmp.Or(r.Result.Body, "no text")), isNotLeader: r.Result.NotLeader}
	case r.request.spec.form() == commandForm:
		return &Failure{text: fmt.Sprintf("exit status %d: %s", r.Code, cmp.Or(r.tail(), "no output"))}
	}
	return &Failure{text: fmt.Sprintf("status %d: %s", r.Code, cmp.Or(r.tail(), "no output"))}
}

// Value returns the first output of result, or else the whole response.
func (r Response) Value(ctx context.Context) (string, error) {
	if err := r.Err(); err != nil {
		return "", err
	}
	return r.Found(ctx)
}

// Found is Value for a response that may have been rejected.
func (r Response) Found(ctx context.Context) (string, error) {
	program := r.request.programs["result"]
	if program == nil {
		return strings.TrimSuffix(r.Text, "\n"), nil
	}
	value, err := r.first(ctx, program, r.Text)
	if err != nil {
		return "", err
	}
	return jq.Text(value), nil
}

// Values returns all outputs of result, or else the response as the only one.
func (r Response) Values(ctx context.Context) ([]any, error) {
	if err := r.Err(); err != nil {
		return nil, err
	}
	if program := r.request.programs["result"]; program != nil {
		return r.run(ctx, program, r.Text, nil)
	}
	value, err := jq.Decode(r.Text)
	r.request.reportUnreadable(ctx, err)
	return []any{value}, err
}

// WasSent reports whether the service may have seen the request.
func (r Response) WasSent() bool { return !r.isUnseen }

// Items returns the elements of a page: the outputs of items, or else the response. An array stands for its elements.
func (r Response) Items(ctx context.Context, isFirstPage bool) (items []any, _ error) {
	program := r.request.programs["items"]
	if program == nil {
		page, err := jq.Decode(cmp.Or(strings.TrimSpace(r.Text), "null"))
		elements, isArray := page.([]any)
		if err == nil && !isArray && page != nil {
			err = fmt.Errorf("the page %.100q is no array: say where its elements are, as in items: .orders", r.Text)
		}
		return elements, err
	}
	outputs, err := r.run(ctx, program, r.asJSON(), nil)
	for _, output := range outputs {
		switch elements, isArray := output.([]any); {
		case isArray:
			items = append(items, elements...)
		case output != nil:
			items = append(items, output)
		case isFirstPage: // a misspelled field must not pass for an empty list
			return nil, fmt.Errorf("items finds null in %.100q: if that means an empty list, write %s // []", r.Text, program)
		}
	}
	return items, err
}

// NextPage returns the output of next. Without next, numbered pages end with an empty one.
func (r Response) NextPage(ctx context.Context, hasItems bool) (next string, hasMore bool, err error) {
	program := r.request.programs["next"]
	if program == nil {
		return "", hasItems && r.request.Uses("Page", "Offset"), nil
	}
	if !r.IsOK() {
		return "", false, nil
	}
	found, err := r.run(ctx, program, r.Text, nil)
	if err != nil || len(found) == 0 || jq.IsFalse(found[0]) {
		return "", false, err
	}
	next = jq.Text(found[0])
	if next == r.linkHeader() {
		next, err = nextLink(next)
		r.request.reportUnreadable(ctx, err)
	}
	if !r.request.selectsPage() && r.isLink(next) {
		next = r.Resolve(next)
	}
	return next, next != "", err
}

// HasVersions reports whether the request says how to find the version of a row.
func (r Response) HasVersions() bool { return r.request.programs["version"] != nil }

// Version returns the version of a row, which is the Text or an element of the Values. Without versions, it returns 0.
func (r Response) Version(ctx context.Context, row any) (int64, error) {
	if !r.HasVersions() {
		return 0, nil
	}
	program := r.request.programs["version"]
	text := jq.Text(row)
	found, err := r.run(ctx, program, text, nil)
	if err != nil {
		return 0, err
	}
	if len(found) == 1 {
		if version, err := strconv.ParseInt(jq.Text(found[0]), 10, 64); err == nil && version >= 0 {
			return version, nil
		}
	}
	return 0, fmt.Errorf("version: %s must find one whole number from 0 to 2^63-1 in %.100q", program, text)
}

// asJSON returns the input of conditions and of save. A response that is no JSON becomes a string.
func (r Response) asJSON() string {
	input := string(jq.AsJSON(r.Text))
	if input != r.Text && bounded.CheckDepth(r.Text) != nil {
		return r.Text // so that the program fails with the limit
	}
	return input
}

// head returns the beginning of the response, after what a command has written to stderr.
func (r Response) head() string { return httpclient.Message([]byte(r.Stderr + r.Text)) }

// maxTail is the number of bytes of a response that an error quotes.
const maxTail = 400

// tail returns the end of a response as one line. Programs say last why they fail.
func (r Response) tail() string {
	text := cmp.Or(strings.TrimSpace(r.Stderr), strings.TrimSpace(r.Text))
	if len(text) > maxTail {
		text = "..." + clip.Tail(text, maxTail)
	}
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, ""), func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }), " ")
}
