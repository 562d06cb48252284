//go:build integration

package contract

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// httpExchange is a line of testdata/recorded.jsonl: a request to ai-memory 0.6.0 and its response, or an
// observed fact.
type httpExchange struct {
	Scenario string
	Step     string
	Before   []string // preconditions in words
	Request  struct {
		Method   string
		Path     string
		Node     int
		Headers  map[string]string
		Without  []string // headers that are not sent
		Body     any
		BodyText *string `json:"body_text"`
		BodyIs   string  `json:"body_is"` // describes a body that is too large to record
		Observed string  // the observed fact; there is no request
	}
	Status      int
	ContentType string `json:"content_type"`
	Headers     map[string]*string
	Body        any
	BodyMeans   string `json:"body_means"` // the part of the response that Body holds
	Note        string
}

func (e httpExchange) name() string { return e.Scenario + "/" + e.Step }

// readRecording reads a file of JSON lines and groups them by scenario.
func readRecording[T any](t *testing.T, path string, scenario func(T) string) map[string][]T {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	scenarios := map[string][]T{}
	for line := range bytes.Lines(text) {
		var step T
		if err := json.Unmarshal(line, &step); err != nil {
			t.Fatal(err)
		}
		scenarios[scenario(step)] = append(scenarios[scenario(step)], step)
	}
	return scenarios
}

// TestRecordedExchanges replays every recorded exchange. For defects of 0.6.0, httpDeviations has the wanted
// response instead.
func TestRecordedExchanges(t *testing.T) {
	t.Parallel()
	deviations, used, ran := httpDeviations(), map[string]bool{}, map[string]bool{}
	scenarios := readRecording(t, "testdata/recorded.jsonl", func(e httpExchange) string { return e.Scenario })
	for _, name := range slices.Sorted(maps.Keys(scenarios)) {
		t.Run(name, func(t *testing.T) {
			p := newHTTPReplay(t, name)
			ran[name] = true
			for _, e := range scenarios[name] {
				if deviate := deviations[e.name()]; deviate != nil {
					deviate(&e)
					used[e.name()] = true
				} else if strings.HasPrefix(e.Note, "known defect") {
					t.Errorf("%s: httpDeviations lacks the wanted response for this defect: %s", e.Step, e.Note)
				}
				t.Run(e.Step, func(t *testing.T) { p.play(t, e) })
			}
		})
	}
	for step := range deviations {
		if scenario, _, _ := strings.Cut(step, "/"); ran[scenario] && !used[step] {
			t.Errorf("deviation %q matches no recorded exchange", step)
		}
	}
}

// httpReplay replays one scenario.
type httpReplay struct {
	t            *testing.T // of the scenario; nodes outlive the tests of single steps
	nodes        []*node
	peers        []*stubPeer
	ids          map[string]string // by placeholder
	lastResponse response
}

func (p *httpReplay) play(t *testing.T, e httpExchange) {
	for _, precondition := range e.Before {
		p.prepare(t, precondition)
	}
	p.beforeStep(e.Step)
	if e.Request.Observed != "" {
		p.checkObservation(t, e)
		return
	}
	n := p.nodes[e.Request.Node]
	path := e.Request.Path
	for placeholder, id := range p.ids {
		path = strings.ReplaceAll(path, placeholder, id)
	}
	headers := map[string]string{}
	maps.Copy(headers, e.Request.Headers)
	for _, name := range e.Request.Without {
		headers[name] = ""
	}
	body := requestBody(t, e)
	call := func() response { return n.call(t, e.Request.Method, path, body, headers) }
	if e.Request.Method == http.MethodGet && (len(e.Before) > 0 || isEventual(e)) {
		waitFor(t, time.Minute, fmt.Sprintf("GET %s returns %v", path, e.Body), func() bool {
			r := call()
			return r.status == e.Status && cmp.Equal(e.Body, p.substitutePlaceholders(e.Body, p.extractBody(t, e, r)))
		})
	}
	r := call()
	p.lastResponse = r
	if r.status != e.Status {
		t.Fatalf("status %d (%s), want %d", r.status, r.body, e.Status)
	}
	checkHeaders(t, e, r)
	if diff := cmp.Diff(e.Body, p.substitutePlaceholders(e.Body, p.extractBody(t, e, r))); diff != "" {
		t.Errorf("body (-want +got):\n%s", diff)
	}
}

// isEventual reports whether the response depends on another node or a concurrent write.
func isEventual(e httpExchange) bool {
	return e.Request.Node > 0 || strings.HasPrefix(e.Scenario, "quorum_coordinator") || e.Scenario == "sync_daemon" ||
		e.Step == "others are served while a write waits for its quorum"
}

func requestBody(t *testing.T, e httpExchange) []byte {
	t.Helper()
	switch {
	case e.Request.BodyText != nil:
		return []byte(*e.Request.BodyText)
	case e.Request.BodyIs == "the same padded to 2097153 bytes":
		text := []byte(`{"title":"t","content":"c"}`)
		return append(text, bytes.Repeat([]byte(" "), 2<<20+1-len(text))...)
	case e.Request.BodyIs != "":
		t.Fatalf("unknown request body %q", e.Request.BodyIs)
	case e.Request.Body == nil:
		return nil
	}
	text, err := json.Marshal(expandRepeats(e.Request.Body))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// expandRepeats replaces {"$repeat": [text, n]} with n copies of the text.
func expandRepeats(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if r, ok := v["$repeat"].([]any); ok {
			return strings.Repeat(r[0].(string), int(r[1].(float64)))
		}
		for key, value := range v {
			v[key] = expandRepeats(value)
		}
	case []any:
		for i, value := range v {
			v[i] = expandRepeats(value)
		}
	}
	return v
}

func checkHeaders(t *testing.T, e httpExchange, r response) {
	t.Helper()
	if got := r.mediaType(); got != e.ContentType {
		t.Errorf("content type %q, want %q", got, e.ContentType)
	}
	for name, want := range e.Headers {
		values, present := r.header[http.CanonicalHeaderKey(name)]
		switch {
		case want == nil && present:
			t.Errorf("header %s is %q, want none", name, values)
		case want != nil && (!present || values[0] != *want):
			t.Errorf("header %s is %q, want %q", name, values, *want)
		}
	}
}

var (
	nowPlaceholder = regexp.MustCompile(`^<now(?:\+(\d+)s)?>$`)
	wordPattern    = regexp.MustCompile(`^[a-z_]+$`)
	hex8Pattern    = regexp.MustCompile(`^[0-9a-f]{8}$`)
)

// substitutePlaceholders replaces each value that matches a placeholder of the wanted body with that
// placeholder, so that the two can be compared.
func (p *httpReplay) substitutePlaceholders(want, got any) any {
	switch want := want.(type) {
	case map[string]any:
		if got, ok := got.(map[string]any); ok {
			for key, wantValue := range want {
				if value, ok := got[key]; ok {
					got[key] = p.substitutePlaceholders(wantValue, value)
				}
			}
		}
	case []any:
		if got, ok := got.([]any); ok {
			for i := range min(len(want), len(got)) {
				got[i] = p.substitutePlaceholders(want[i], got[i])
			}
		}
	case string:
		if p.matchesPlaceholder(want, got) {
			return want
		}
	}
	return got
}

func (p *httpReplay) matchesPlaceholder(want string, got any) bool {
	text, isText := got.(string)
	n, isNumber := got.(float64)
	switch {
	case want == "<size>", want == "<score>":
		return isNumber && n >= 0
	case !isText:
		return false
	case want == "<text>":
		return text != ""
	case want == "<word>":
		return wordPattern.MatchString(text)
	case strings.HasPrefix(want, "<json text>"):
		var gotValue, wantValue any
		return json.Unmarshal([]byte(text), &gotValue) == nil &&
			json.Unmarshal([]byte(strings.TrimPrefix(want, "<json text>")), &wantValue) == nil &&
			cmp.Equal(wantValue, p.substitutePlaceholders(wantValue, gotValue))
	case strings.HasPrefix(want, "<id:"):
		if p.ids[want] == "" && len(text) == 36 {
			p.ids[want] = text
		}
		return p.ids[want] == text
	case strings.HasSuffix(want, "<hostname>"):
		return strings.HasPrefix(text, strings.TrimSuffix(want, "<hostname>"))
	case strings.HasSuffix(want, "<hex8>"):
		hex, ok := strings.CutPrefix(text, strings.TrimSuffix(want, "<hex8>"))
		return ok && hex8Pattern.MatchString(hex)
	case strings.HasSuffix(want, "<detail>"):
		return strings.HasPrefix(text, strings.TrimSuffix(want, "<detail>"))
	case strings.Contains(want, " characters, sha256 "):
		return text != ""
	}
	if m := nowPlaceholder.FindStringSubmatch(want); m != nil {
		offset, _ := strconv.Atoi("0" + m[1])
		at, err := time.Parse(time.RFC3339Nano, text)
		return err == nil && math.Abs(time.Until(at).Seconds()-float64(offset)) < 60
	}
	return false
}
