package output_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/files/nodelog"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/output"
)

// twoRuns writes the log of a node that a fault ends after its first run. It returns the time of the fault.
func twoRuns(t *testing.T, first string, second func(*nodelog.Log)) (output.Log, time.Time) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node0.log")
	log, err := nodelog.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	log.MarkStart()
	fmt.Fprint(log, first)
	fault := time.Now()
	log.MarkStart()
	second(log)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	return output.Log{Path: path, Label: "db/node0", Role: "db"}, fault
}

func selected(log output.Log, start, fault time.Time) (lines []string) {
	s := output.Selection{Start: start, Redact: strings.NewReplacer("hunter2", "[redacted]").Replace}
	s.AddLogs([]output.Log{log}, fault)
	for _, l := range s.Lines() {
		lines = append(lines, fmt.Sprintf("%s|%d|%s", l.Level, l.Repeats, l.Line))
	}
	return lines
}

func TestOnlyLinesOfANewKindAreSelected(t *testing.T) {
	start := time.Now()
	log, fault := twoRuns(t, "listening on 8080\n", func(log *nodelog.Log) {
		fmt.Fprint(log, "listening on 8081\nreplaying 7 records\nreplaying 9 records\n",
			`{"level":"warn","ts":"2027-01-01","msg":"bad checksum","path":"wal/1"}`+"\nerror: \x1b[2Jlogin with hunter2 failed\n")
	})
	want := []string{"|1|replaying 7 records", "warning|0|warn: bad checksum path=wal/1", "error|0|error: login with [redacted] failed"}
	if got := selected(log, start, fault); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	merged := output.Merge([]output.Log{log}, start, []history.FaultWindow{{Fault: "kill", InjectStarted: fault.Sub(start)}})
	var order []string
	for line := range strings.Lines(merged) {
		order = append(order, strings.Join(strings.Fields(line)[2:4], " "))
	}
	if got := strings.Join(order[:5], ", "); got != "--- starts, | listening, --- kill, --- starts, | listening" {
		t.Errorf("got %s in\n%s", got, merged)
	}
}

func TestAnEndlessLogCostsLittleMemory(t *testing.T) {
	start := time.Now()
	log, fault := twoRuns(t, "", func(log *nodelog.Log) {
		random := rand.New(rand.NewPCG(1, 1))
		line := []byte(strings.Repeat("z", 1023) + "\n")
		for range 100 << 10 { // 100 MiB, each line of another kind
			for i := range 8 {
				line[i] = 'g' + byte(random.IntN(20))
			}
			_, _ = log.Write(line)
		}
		fmt.Fprint(log, strings.Repeat("y", 4<<20), "\nerror: the journal is torn\n")
	})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got := selected(log, start, fault)
	runtime.ReadMemStats(&after)
	if len(got) > 60 || !slices.Contains(got, "error|0|error: the journal is torn") {
		t.Errorf("got %d lines, the last one %.80q", len(got), got[len(got)-1])
	}
	if grown := int64(after.HeapSys) - int64(before.HeapSys); grown > 24<<20 {
		t.Errorf("the heap has grown by %d MiB", grown>>20)
	}
}
