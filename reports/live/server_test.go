package live_test

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/renameio/v2"

	"chaosctl/reports"
	"chaosctl/reports/live"
	"chaosctl/reports/site"
)

// example is a campaign of six cycles.
const example = "../testdata/example"

// newRuns returns an output folder with a campaign that has run some cycles of the example.
func newRuns(t *testing.T, cycles int) (runs string) {
	t.Helper()
	runs = t.TempDir()
	dir := filepath.Join(runs, "nightly")
	if err := os.CopyFS(filepath.Join(dir, reports.HistoryDir), os.DirFS(filepath.Join(example, reports.HistoryDir))); err != nil {
		t.Fatal(err)
	}
	copyFile(t, reports.CampaignFile, dir)
	addRecords(t, runs, 0, cycles)
	return runs
}

func copyFile(t *testing.T, name, dir string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(example, name))
	if err == nil {
		err = renameio.WriteFile(filepath.Join(dir, name), text, 0o644) // The server must not see half of it.
	}
	if err != nil {
		t.Fatal(err)
	}
}

// addRecords appends some records of the example.
func addRecords(t *testing.T, runs string, from, to int) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(example, reports.RecordsFile))
	if err != nil {
		t.Fatal(err)
	}
	lines := bytes.SplitAfter(text, []byte("\n"))
	appendText(t, runs, bytes.Join(lines[from:to], nil))
}

func appendText(t *testing.T, runs string, text []byte) {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(runs, "nightly", reports.RecordsFile), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Write(text); err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, o live.Options) *live.Server {
	t.Helper()
	s, err := live.Start(t.Context(), "127.0.0.1:0", o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		http.DefaultClient.CloseIdleConnections()
	})
	return s
}

// get returns the status and the text of a page.
func get(t *testing.T, client *http.Client, method, url string, header http.Header) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if header != nil {
		request.Header, request.Host = header, header.Get("Host")
	}
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// message is a server-sent event.
type message struct{ id, name, data string }

// connect opens the event stream, and returns a function that waits for the next event.
func connect(t *testing.T, s *live.Server, lastID string) (next func() message, closeStream func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL()+"events", nil)
	if err != nil {
		t.Fatal(err)
	}
	if lastID != "" {
		request.Header.Set("Last-Event-ID", lastID)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	lines := bufio.NewReader(response.Body)
	return func() message {
		t.Helper()
		for m := (message{}); ; {
			line, err := lines.ReadString('\n')
			if err != nil {
				t.Fatalf("the stream ended: %v", err)
			}
			field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
			switch field {
			case "id":
				m.id = value
			case "event":
				m.name = value
			case "data":
				m.data += value + "\n"
			case "":
				if m.name != "" {
					return m
				}
			}
		}
	}, func() { response.Body.Close() }
}

func wantContains(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%q is not in\n%.2000s", word, text)
		}
	}
}

func TestStreamFollowsCampaign(t *testing.T) {
	runs := newRuns(t, 1)
	s := start(t, live.Options{Runs: runs})
	next, _ := connect(t, s, "")
	wantContains(t, next().data, "nightly", "Not finished: 1 of 6 cycles")
	wantContains(t, next().data, "partition, cycle 1", "<svg", "1 passed, 0 failed")

	addRecords(t, runs, 1, 3)
	appendText(t, runs, []byte(`{"cycle":`)) // still being written
	wantContains(t, next().data, "3 of 6 cycles")
	wantContains(t, next().data, "kill_primary_mid_write, cycle 1", "2 passed, 1 failed", "crash_durability")

	copyFile(t, reports.SummaryFile, filepath.Join(runs, "nightly"))
	wantContains(t, next().data, "Ended after 3 of 6 cycles")
}

// A resumed campaign begins without the records of interrupted cycles.
func TestStreamFollowsResumedCampaign(t *testing.T) {
	runs := newRuns(t, 2)
	next, _ := connect(t, start(t, live.Options{Runs: runs}), "")
	wantContains(t, next().data, "2 of 6 cycles")
	wantContains(t, next().data, "2 passed")
	if err := os.Remove(filepath.Join(runs, "nightly", reports.RecordsFile)); err != nil {
		t.Fatal(err)
	}
	addRecords(t, runs, 0, 1)
	for m := next(); !strings.Contains(m.data, "1 passed"); m = next() { // also after an update without records
		if m.name == "end" {
			t.Fatal("the stream ended")
		}
	}
}

func TestDamagedRecords(t *testing.T) {
	runs := newRuns(t, 1)
	appendText(t, runs, []byte("no record\n"))
	s := start(t, live.Options{Runs: runs})
	status, page := get(t, http.DefaultClient, "GET", s.URL(), nil)
	wantContains(t, page, "The records cannot be read", "partition, cycle 1")
	if past, _ := get(t, http.DefaultClient, "GET", s.URL()+"past/", nil); status != http.StatusOK || past != http.StatusOK {
		t.Errorf("status %d, and %d for past campaigns, want 200", status, past)
	}
}

func TestStreamResumes(t *testing.T) {
	runs := newRuns(t, 1)
	running := []site.RunningCycle{{Fault: "partition", Cycle: 2, Stage: "load"}}
	s := start(t, live.Options{Runs: runs, Running: func() []site.RunningCycle { return running }})
	next, closeStream := connect(t, s, "")
	next()
	last := next()
	closeStream()

	addRecords(t, runs, 1, 2)
	next, closeStream = connect(t, s, last.id)
	status := next()
	closeStream() // before the results arrive
	if status.name != "status" {
		t.Fatalf("event %q, want the new status", status.name)
	}
	next, _ = connect(t, s, status.id)
	if got := next(); got.name != "results" {
		t.Errorf("event %q, want only the results that are missing", got.name)
	}
}

func TestStreamEndsWithLastResults(t *testing.T) {
	runs := newRuns(t, 1)
	s, err := live.Start(t.Context(), "127.0.0.1:0", live.Options{Runs: runs})
	if err != nil {
		t.Fatal(err)
	}
	next, _ := connect(t, s, "")
	next()
	next()
	addRecords(t, runs, 1, 2)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	wantContains(t, next().data, "2 of 6 cycles")
	wantContains(t, next().data, "2 passed")
	if got := next(); got.name != "end" {
		t.Errorf("event %q, want the end", got.name)
	}
}

func TestRefusedRequests(t *testing.T) {
	heals := 0
	s := start(t, live.Options{Runs: newRuns(t, 1), Heal: func() { heals++ }})
	for name, test := range map[string]struct {
		method, path string
		header       http.Header
		want         int
	}{
		"page":                      {"GET", "", nil, http.StatusOK},
		"page under a foreign name": {"GET", "", http.Header{"Host": {"attacker.example"}}, http.StatusForbidden},
		"heal from another site":    {"POST", "heal", http.Header{"Sec-Fetch-Site": {"cross-site"}}, http.StatusForbidden},
		"heal from another origin":  {"POST", "heal", http.Header{"Origin": {"http://attacker.example"}}, http.StatusForbidden},
		"heal by a link":            {"GET", "heal", nil, http.StatusMethodNotAllowed},
		"file outside the site":     {"GET", "past/..%2f..%2fetc%2fpasswd", nil, http.StatusNotFound},
	} {
		if got, text := get(t, http.DefaultClient, test.method, s.URL()+test.path, test.header); got != test.want {
			t.Errorf("%s: status %d, want %d: %.200s", name, got, test.want, text)
		}
	}
	if heals != 0 {
		t.Errorf("refused requests healed %d times", heals)
	}
	if got, _ := get(t, http.DefaultClient, "POST", s.URL()+"heal", nil); got != http.StatusOK || heals != 1 {
		t.Errorf("heal: status %d after %d heals, want the page after 1", got, heals)
	}
}

func TestToken(t *testing.T) {
	s := start(t, live.Options{Runs: newRuns(t, 1), Token: "secret"})
	page, _, found := strings.Cut(s.URL(), "?token=secret")
	if !found {
		t.Fatalf("%s has no token", s.URL())
	}
	for name, test := range map[string]struct {
		path   string
		header http.Header
		want   int
	}{
		"no token":       {"", nil, http.StatusUnauthorized},
		"wrong token":    {"?token=guess", nil, http.StatusUnauthorized},
		"wrong header":   {"metrics", http.Header{"Authorization": {"Bearer guess"}}, http.StatusUnauthorized},
		"stream":         {"events", nil, http.StatusUnauthorized},
		"header":         {"metrics", http.Header{"Authorization": {"Bearer secret"}}, http.StatusOK},
		"health check":   {"healthz", nil, http.StatusOK},
		"past campaigns": {"past/", nil, http.StatusUnauthorized},
	} {
		if got, _ := get(t, http.DefaultClient, "GET", page+test.path, test.header); got != test.want {
			t.Errorf("%s: status %d, want %d", name, got, test.want)
		}
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar}
	for _, url := range []string{s.URL(), page + "past/"} { // the first sets the cookie for the second
		if got, _ := get(t, browser, "GET", url, nil); got != http.StatusOK {
			t.Errorf("%s: status %d, want 200", url, got)
		}
	}
}

func TestPastCampaigns(t *testing.T) {
	runs := newRuns(t, 6)
	s := start(t, live.Options{Runs: runs})
	_, index := get(t, http.DefaultClient, "GET", s.URL()+"past/", nil)
	wantContains(t, index, "0 campaigns") // the only one is not finished
	if _, text := get(t, http.DefaultClient, "GET", s.URL()+"metrics", nil); text != "" {
		t.Errorf("metrics without a finished campaign:\n%s", text)
	}

	copyFile(t, reports.SummaryFile, filepath.Join(runs, "nightly"))
	_, index = get(t, http.DefaultClient, "GET", s.URL()+"past/", nil)
	wantContains(t, index, "1 campaigns", `href="runs/example/index.html"`)
	_, campaign := get(t, http.DefaultClient, "GET", s.URL()+"past/runs/example/index.html", nil)
	wantContains(t, campaign, "Why it did not pass")
	_, text := get(t, http.DefaultClient, "GET", s.URL()+"metrics", nil)
	wantContains(t, text, `chaosctl_campaign_verdict{verdict="fail"} 1`, `chaosctl_campaign_last_pass_timestamp_seconds 0`)
}
