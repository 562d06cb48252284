//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// Exit statuses of chaosctl.
const (
	passed       = 0
	failed       = 1
	inconclusive = 3
)

// truth sums up the records of all nodes.
type truth struct {
	outage  time.Duration // the longest one that the defect caused
	habits  map[habit]bool
	tested  map[string]bool // for each promise, whether an event occurred that could have broken it
	isBlind bool            // no loss could show

	hasStuckWorker bool
}

// result is the exit status of a campaign, and the record of its cycle.
type result struct {
	status     int
	claims     []string  // the guarantees that the summary calls tested
	StartedAt  time.Time `json:"started_at"`
	DurationMS float64   `json:"duration_ms"`
	Guarantees map[string]string
	Findings   []finding
}

type finding struct {
	Checker, Verdict, Reason string
	Gating                   bool
}

func promises() []string { return []string{"durable", "synced", "converges", "failover"} }

func readLines[T any](path string) ([]T, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var values []T
	for line := range bytes.Lines(wholeLines(text)) {
		var value T
		if err := json.Unmarshal(line, &value); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		values = append(values, value)
	}
	return values, nil
}

// lastCluster returns the events of the last cluster that began before a time. Earlier ones belong to other attempts, and later ones
// to controls.
func lastCluster(events []event, before time.Time) (own []event) {
	for _, e := range events {
		if e.IsNew && e.Time.After(before) {
			break
		}
		if e.IsNew {
			own = nil
		}
		own = append(own, e)
	}
	return own
}

func readTruth(s shape, dir string, ended time.Time) (truth, error) {
	t := truth{habits: map[habit]bool{}, tested: map[string]bool{}, isBlind: s.mistake != ""}
	for node := range s.roles {
		events, err := readLines[event](recordPath(dir, node))
		if err != nil {
			return t, err
		}
		for _, e := range lastCluster(events, ended) {
			t.add(s, node, e)
		}
	}
	return t, nil
}

func (t *truth) add(s shape, node int, e event) {
	t.outage = max(t.outage, e.Outage)
	if e.Outage > 0 && s.defect.affects(opWork) {
		t.hasStuckWorker = true
	}
	if e.Habit != "" {
		t.habits[e.Habit] = true
	}
	// The rows of a replica can also be read back from its peers.
	if e.ReadBack || e.Restarted && s.topology == replicated {
		t.tested["durable"] = true
	}
	if e.LostPower {
		t.tested["synced"] = true
	}
	if e.Copied {
		t.tested["converges"] = true
	}
	// A restart can be too quick for the heartbeats of the others.
	wasReplaced := e.Restarted && s.roles[node].serves() && (node == 0 || !s.hasLeader)
	brokeFailover := e.Outage > 0 && s.fault.role.serves()
	if e.TookOver || wasReplaced || brokeFailover {
		t.tested["failover"] = true
	}
}

func (t truth) mustFail() bool { return t.outage >= clearOutage }
func (t truth) mustPass() bool { return t.outage <= recoveryLimit/3 }

// contradictions lists the statements of a result that the records refute.
func (t truth) contradictions(r result) []string {
	var found []string
	switch {
	case r.status == passed && t.mustFail():
		found = append(found, fmt.Sprintf("false pass: the service recorded an outage of %s", t.outage))
	case r.status == failed && t.mustPass():
		found = append(found, "false failure: the service recorded no outage")
	case r.status == passed && t.isBlind:
		found = append(found, "false pass: no loss could show")
	case r.status != passed && r.status != failed && r.status != inconclusive:
		found = append(found, fmt.Sprintf("exit status %d is no verdict", r.status))
	}
	for _, f := range r.Findings {
		isAboutOutage := f.Checker == "recovery_time" || f.Checker == jobsInvariant && t.hasStuckWorker
		if f.Gating && f.Verdict == "fail" && !isAboutOutage {
			found = append(found, fmt.Sprintf("false finding: %s failed, but only availability can be broken", f.Checker))
		}
	}
	for _, promise := range promises() {
		isAboutLoss := promise == "durable" || promise == "synced"
		switch {
		case t.isBlind && isAboutLoss: // the record of a cycle precedes the control
			if slices.Contains(r.claims, promise) {
				found = append(found, "false claim: no loss could show, which would test "+promise)
			}
		case r.Guarantees[promise] == "exercised" && !t.tested[promise]:
			found = append(found, fmt.Sprintf("false claim: the service recorded no event that tests %s", promise))
		case r.Guarantees[promise] == "exercised" && r.status == passed && !slices.Contains(r.claims, promise):
			found = append(found, "lost claim: the summary does not count "+promise)
		}
	}
	return found
}

// unlisted returns a message for each promise of a shape that the result lists neither as tested nor as untested.
func (r result) unlisted(s shape) []string {
	isPromised := map[string]bool{"durable": s.kind != queue, "synced": s.isSynced, "converges": s.kind == store, "failover": s.hasFailover}
	var found []string
	for _, promise := range promises() {
		if isPromised[promise] && r.Guarantees[promise] == "" {
			found = append(found, "unlisted promise: "+promise)
		}
	}
	return found
}

func (r result) reasons() []string {
	var reasons []string
	for _, f := range r.Findings {
		if f.Gating && f.Verdict != "pass" {
			reasons = append(reasons, fmt.Sprintf("%s (%s): %s", f.Checker, f.Verdict, f.Reason))
		}
	}
	return reasons
}

func TestRecordsRefuteWrongResults(t *testing.T) {
	broken := truth{outage: clearOutage}
	lostWrite := finding{Checker: "acked_lost", Verdict: "fail", Gating: true}
	for want, found := range map[string][]string{
		"false pass":      broken.contradictions(result{status: passed}),
		"false pass: no":  truth{isBlind: true}.contradictions(result{status: passed}),
		"false claim: no": truth{isBlind: true}.contradictions(result{status: inconclusive, claims: []string{"durable"}}),
		"false failure":   truth{}.contradictions(result{status: failed}),
		"exit status 2":   truth{}.contradictions(result{status: 2}),
		"false finding":   broken.contradictions(result{status: failed, Findings: []finding{lostWrite}}),
		"false claim":     truth{}.contradictions(result{Guarantees: map[string]string{"synced": "exercised"}}),
	} {
		if len(found) != 1 || !strings.HasPrefix(found[0], want) {
			t.Errorf("contradictions %q, want only %q", found, want)
		}
	}
}
