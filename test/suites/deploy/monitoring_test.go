//go:build e2e

package deploy_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

// TestAlerts lets promtool check the alert rules and run their unit tests.
func TestAlerts(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"chaosctl.rules.yml": readFile(t, "../../../deploy/prometheus/chaosctl.rules.yml"),
		"rules_test.yml":     readFile(t, "testdata/rules_test.yml"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	runQuietly(t, "promtool", "check", "rules", filepath.Join(dir, "chaosctl.rules.yml"))
	runQuietly(t, "promtool", "test", "rules", filepath.Join(dir, "rules_test.yml"))
}

// dashboard has the parts of a Grafana dashboard that query Prometheus.
type dashboard struct {
	Panels []struct {
		Title, Type string
		Targets     []struct {
			Expr    string
			Instant bool
		}
		Options struct{ ReduceOptions struct{ Calcs []string } }
	}
	Templating struct {
		List []struct{ Name, Definition string }
	}
}

// TestDashboardShowsTheLastCampaign guards against queries over a range and against lastNotNull. Both show the value of an
// earlier campaign if the last one has none.
func TestDashboardShowsTheLastCampaign(t *testing.T) {
	var d dashboard
	if err := json.Unmarshal([]byte(readFile(t, "../../../deploy/grafana/chaosctl.json")), &d); err != nil {
		t.Fatal(err)
	}
	for _, panel := range d.Panels {
		if panel.Type == "stat" && (!panel.Targets[0].Instant || !slices.Equal(panel.Options.ReduceOptions.Calcs, []string{"last"})) {
			t.Errorf("panel %s can show an earlier value", panel.Title)
		}
	}
}

// TestShippedJobsWriteMetrics checks that the alerts and the dashboard get data.
func TestShippedJobsWriteMetrics(t *testing.T) {
	for _, file := range []string{"crontab", "systemd/chaosctl.service"} {
		if !strings.Contains(readFile(t, "../../../deploy", file), " --metrics-textfile /var/lib/prometheus/node-exporter/chaosctl.prom $CHAOSCTL_FLAGS") {
			t.Errorf("%s writes no metrics", file)
		}
	}
}

// TestDashboardHasData scrapes the metrics of a campaign with a real Prometheus and runs each query of the dashboard.
func TestDashboardHasData(t *testing.T) {
	needs.Namespaces(t)
	file := filepath.Join(t.TempDir(), "chaosctl.prom")
	// A failover time needs writes after the partition. With the default number, none may be left.
	runQuietly(t, filepath.Join(prefix, "bin", "chaosctl"), "run", "--fault", "partition", "--cycles", "2", "--writes", "1000", "--seed", "1",
		"--max-recovery", "1m", "--gate", "failover_p95<1h", "--out", t.TempDir(), "--metrics-textfile", file)
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		http.ServeFile(w, r, file)
	}))
	defer exporter.Close()
	prometheus := startPrometheus(t, exporter.Listener.Addr().String())

	var d dashboard
	if err := json.Unmarshal([]byte(readFile(t, "../../../deploy/grafana/chaosctl.json")), &d); err != nil {
		t.Fatal(err)
	}
	queries := 0
	for _, panel := range d.Panels {
		for _, target := range panel.Targets {
			queries++
			expr := regexp.MustCompile(`\$(instance|fault)\b`).ReplaceAllString(target.Expr, ".*")
			if n := prometheus.query(t, expr); n == 0 {
				t.Errorf("panel %s has no data: %s", panel.Title, expr)
			}
		}
	}
	for _, variable := range d.Templating.List {
		if match := regexp.MustCompile(`^label_values\((\w+), (\w+)\)$`).FindStringSubmatch(variable.Definition); match != nil {
			queries++
			if prometheus.query(t, fmt.Sprintf(`%s{%s!=""}`, match[1], match[2])) == 0 {
				t.Errorf("variable %s has no values", variable.Name)
			}
		}
	}
	if queries < 10 {
		t.Errorf("the dashboard has only %d queries", queries)
	}
	if prometheus.query(t, "chaosctl_unknown") != 0 {
		t.Error("a query without data must be noticed")
	}
}

// prometheusServer is the address of a running Prometheus.
type prometheusServer string

// startPrometheus returns when Prometheus has scraped the target.
func startPrometheus(t *testing.T, target string) prometheusServer {
	t.Helper()
	dir := t.TempDir()
	config := fmt.Sprintf("scrape_configs: [{job_name: node, scrape_interval: 1s, static_configs: [{targets: ['%s']}]}]\n", target)
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	command := exec.Command("prometheus", "--config.file", filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path", filepath.Join(dir, "data"),
		"--web.listen-address", address)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	server := prometheusServer(address)
	for deadline := time.Now().Add(time.Minute); server.query(t, "chaosctl_campaign_info") == 0; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("Prometheus has no data after a minute:\n%s", readFile(t, dir, "log"))
		}
	}
	return server
}

// query returns the number of series with a number, or 0 if the server is not ready.
func (p prometheusServer) query(t *testing.T, expr string) int {
	t.Helper()
	response, err := http.Get("http://" + string(p) + "/api/v1/query?query=" + url.QueryEscape(expr))
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	var result struct {
		Error string
		Data  struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(response.Body).Decode(&result); err != nil {
		return 0
	}
	if result.Error != "" {
		t.Errorf("%s: %s", expr, result.Error)
	}
	n := 0
	for _, series := range result.Data.Result {
		if value, _ := series.Value[1].(string); !strings.EqualFold(value, "NaN") {
			n++
		}
	}
	return n
}
