//go:build e2e

package e2e_test

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/test/support/needs"
)

// faultNames lists the faults that a user can inject.
func faultNames(t *testing.T, u user) []string {
	t.Helper()
	var known []struct{ Name string }
	if err := json.Unmarshal([]byte(chaosctl(t, u, "faults", "--output", "json").stdout), &known); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, fault := range known {
		if fault.Name == "dns_error" || fault.Name == "replace_member" || fault.Name == "upgrade" { // the memory server has fixed addresses and members, and there is one program
			continue
		}
		if fault.Name == "server_error" { // its nodes use no database
			continue
		}
		if u == 0 || !slices.Contains([]string{"cpu_pressure", "memory_limit"}, fault.Name) { // they need cgroups
			names = append(names, fault.Name)
		}
	}
	return names
}

// TestMemoryServerPasses runs every fault against the memory server, as root and as an ordinary user.
// CHAOSCTL_E2E_CYCLES is the number of cycles.
func TestMemoryServerPasses(t *testing.T) {
	for i, u := range users() {
		cycles := countFromEnv(t, "CHAOSCTL_E2E_CYCLES", int(needs.Seeds(1, 2))) // the second shows that a fault works again in a sandbox
		for _, fault := range faultNames(t, u) {
			t.Run(u.String()+"/"+fault, func(t *testing.T) {
				if i > 0 { // the first user has run each fault
					needs.Long(t)
				}
				t.Parallel()
				r := chaosctl(t, u, passingRun(fault, cycles)...)
				r.wantStatus(t, 0)
				records := r.records(t)
				if len(records) != cycles {
					t.Fatalf("%d records, want %d", len(records), cycles)
				}
				for _, record := range records {
					wantPass(t, record)
					wantCoverage(t, record)
				}
				if s := r.summary(t); s.Verdict != metrics.Pass || !s.OverallPass {
					t.Errorf("verdict %v, overall_pass %v: %v", s.Verdict, s.OverallPass, s.Reasons)
				}
			})
		}
	}
}

// passingRun returns the arguments of a campaign on a correct server. A partition lasts so long that a write at the isolated node
// ends during it, although the quorum timeout suffices for the other nodes on a busy machine.
func passingRun(fault string, cycles int, flags ...string) []string {
	if strings.Contains(fault, "partition") {
		fault, flags = fault+"(for=2500ms)", append(flags, "--quorum-timeout", "750ms")
	}
	return append([]string{"run", "--fault", fault, "--cycles", strconv.Itoa(cycles)}, flags...)
}

// wantPass checks everything that passing cycles have in common.
func wantPass(t *testing.T, r metrics.Record) {
	t.Helper()
	if r.Verdict != metrics.Pass || r.ConvergenceBound == nil || *r.ConvergenceBound != 1 || r.Acked == 0 {
		t.Errorf("cycle %d: %v, bound %v, acked %d: %+v", r.Cycle, r.Verdict, r.ConvergenceBound, r.Acked, r.Findings)
	}
	if r.Writes != r.OK+r.QuorumNotMet+r.Fail {
		t.Errorf("cycle %d: %d writes are not %d ok + %d quorum_not_met + %d fail", r.Cycle, r.Writes, r.OK, r.QuorumNotMet, r.Fail)
	}
	if len(r.FaultWindows) != 1 || !r.FaultWindows[0].Effective || !r.FaultWindows[0].IsHealed() {
		t.Errorf("cycle %d: faults %+v, want one that took effect and was healed", r.Cycle, r.FaultWindows)
	}
	gone := (&history.History{FaultWindows: r.FaultWindows}).GoneNodes()
	present := slices.IndexFunc(r.FinalCounts, func(n metrics.NodeCount) bool { return n.Rows != nil })
	for i, node := range r.FinalCounts {
		if slices.Contains(gone, i) {
			continue
		}
		if node.Rows == nil || *node.Rows != *r.FinalCounts[present].Rows || *node.Rows < r.Acked {
			t.Errorf("cycle %d: the nodes have %+v rows at the end, want equal numbers of at least %d", r.Cycle, r.FinalCounts, r.Acked)
		}
	}
	if len(r.FinalCounts) != 3 {
		t.Errorf("cycle %d: %d nodes were read at the end", r.Cycle, len(r.FinalCounts))
	}
}

// wantCoverage checks that the fault affected requests.
func wantCoverage(t *testing.T, r metrics.Record) {
	t.Helper()
	coverage := r.FaultCoverage
	if coverage == nil || len(r.FaultWindows) != 1 {
		t.Fatalf("cycle %d: the record has no fault coverage", r.Cycle)
	}
	facts := r.FaultWindows[0].Facts
	switch r.Fault {
	case "kill_primary_mid_write":
		if coverage.MidWrite < 1 {
			t.Errorf("cycle %d: the kill interrupted no write: %+v", r.Cycle, coverage)
		}
		if durability := finding(t, r, "crash_durability"); durability.Verdict != metrics.Pass {
			t.Errorf("cycle %d: %+v", r.Cycle, durability)
		}
	case "partition":
		if coverage.Contained < 8 || coverage.Acked == 0 || facts["packets_dropped"] < 1 {
			t.Errorf("cycle %d: coverage %+v, facts %v; want 8 writes during the partition, some acknowledged by the majority, and dropped packets",
				r.Cycle, coverage, facts)
		}
		if refused := finding(t, r, "false_ack"); refused.Verdict != metrics.Pass || refused.Numbers["tested"] < 1 {
			t.Errorf("cycle %d: %+v; want writes at the isolated node, none acknowledged", r.Cycle, refused)
		}
	case "delay_requests", "drop_acks", "duplicate_requests", "reorder":
		if len(facts) < 2 { // besides the number of links
			t.Errorf("cycle %d: facts %v, want affected messages", r.Cycle, facts)
		}
	case "pause":
		if facts["threads_stopped"] < 1 {
			t.Errorf("cycle %d: facts %v, want stopped threads", r.Cycle, facts)
		}
	}
}

// TestAnotherServerPasses runs every fault against a server that shares no code with the memory server.
func TestAnotherServerPasses(t *testing.T) {
	needs.Long(t)
	cycles := countFromEnv(t, "CHAOSCTL_E2E_CYCLES", 1)
	for _, fault := range faultNames(t, currentUser()) {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := chaosctl(t, currentUser(), passingRun(fault, cycles, "--bin", program("tinyserver"))...)
			r.wantStatus(t, 0)
			for _, record := range r.records(t) {
				wantPass(t, record)
				wantCoverage(t, record)
			}
		})
	}
}

// TestSlowServerPasses runs faults against a slow server in another language. Slowness is not a violation.
func TestSlowServerPasses(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	path := script(t, "exec python3 "+absolute(t, "../../services/slowserver/slowserver.py")+` "$@"`)
	for _, fault := range []string{"kill_primary_mid_write", "partition", "pause"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := chaosctl(t, currentUser(), passingRun(fault, 1, "--bin", path)...)
			r.wantStatus(t, 0)
			for _, record := range r.records(t) {
				wantPass(t, record)
			}
		})
	}
}
