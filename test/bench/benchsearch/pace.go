package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// quickLimit lets two builds search two services in five minutes.
const quickLimit = 70 * time.Second

const paceHeader = "| service | build | faults per minute | ratio | without those on requests | ratio | CPU-seconds per fault | requests per fault | targets seen | tried | failed cycles |\n" +
	"|---|---|---|---|---|---|---|---|---|---|---|"

// pace sums up the searches of one build on one correct service.
type pace struct {
	cost
	searches, faults, requests int
	costly                     int // the faults that do not only disturb single requests
	seen, tried                int
	cycles, failed             int
}

func (p *pace) perMinute(faults int) float64 {
	return float64(faults) / p.Seconds * time.Minute.Seconds()
}

func isOnRequests(w history.FaultWindow) bool {
	_, is := w.Facts[history.RequestsHit]
	return is
}

// comparePaces is the quick form.
func comparePaces(ctx context.Context, o options, builds []build) error {
	correct := map[string]target{
		"raftstore": {system: "raftstore", planted: noBug},
		"jobapp":    {system: "jobapp", planted: noBug},
		"etcd":      {system: "etcd", version: newestEtcd},
	}
	services := strings.Split(o.services, ",")
	for _, name := range services {
		if _, isKnown := correct[name]; !isKnown {
			return fmt.Errorf("-services: %q must be raftstore, jobapp or etcd", name)
		}
	}
	fmt.Println(paceHeader)
	for _, name := range services {
		paces := make([]pace, len(builds))
		for seed := range max(o.seeds, 1) { // the builds take turns, because the speed of a host drifts
			for i, b := range builds {
				c := &campaign{target: correct[name], build: b, seed: o.firstSeed + seed, limit: cmp.Or(o.limit, quickLimit)}
				if err := c.run(ctx, o, func(metrics.Record) bool { return false }); err != nil {
					return err
				}
				if err := paces[i].add(c); err != nil {
					return err
				}
			}
		}
		for i, b := range builds {
			fmt.Printf("| %s | %s | %s |\n", name, b.name, paces[i].cells(&paces[0]))
		}
	}
	return nil
}

// add includes the cycles that the limit has interrupted, because their cost counts too.
func (p *pace) add(c *campaign) error {
	paths, err := reports.HistoryFiles(c.dir())
	if err != nil {
		return err
	}
	counts := faultCounts{}
	costly := faultCounts{}
	for _, path := range paths {
		_, h, err := reports.ReadHistory(path)
		if err != nil {
			return err
		}
		counts.add(&h)
		h.FaultWindows = slices.DeleteFunc(h.FaultWindows, isOnRequests)
		costly.add(&h)
		p.requests += len(h.Operations)
	}
	p.searches++
	p.faults += counts.total()
	p.costly += costly.total()
	p.Seconds += c.spent.Seconds
	p.CPUSeconds += c.spent.CPUSeconds
	p.cycles += c.cycles
	p.failed += c.failed
	return p.addTargets(c.dir())
}

func (p *pace) addTargets(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, reports.SummaryFile))
	if err != nil {
		return err
	}
	var summary struct {
		Search struct{ Targets metrics.TargetSummary }
	}
	if err := json.Unmarshal(text, &summary); err != nil {
		return fmt.Errorf("read the summary of %s: %w", dir, err)
	}
	p.seen += summary.Search.Targets.Seen
	p.tried += summary.Search.Targets.Tried
	return nil
}

func (p *pace) cells(peer *pace) string {
	targets := "- | -" // 353e685b has none
	if p.seen > 0 {
		targets = fmt.Sprintf("%d | %d", p.seen/p.searches, p.tried/p.searches)
	}
	rate := func(own, other int) string {
		return fmt.Sprintf("%.1f | %s", p.perMinute(own), quotient(p.perMinute(own), peer.perMinute(other), 2))
	}
	return fmt.Sprintf("%s | %s | %s | %s | %s | %d of %d", rate(p.faults, peer.faults), rate(p.costly, peer.costly),
		quotient(p.CPUSeconds, float64(p.faults), 2), quotient(float64(p.requests), float64(p.faults), 0), targets, p.failed, p.cycles)
}

func quotient(dividend, divisor float64, decimals int) string {
	if divisor == 0 {
		return "-"
	}
	return fmt.Sprintf("%.*f", decimals, dividend/divisor)
}
