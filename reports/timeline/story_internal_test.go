package timeline

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// storyOfChain returns the events of a power cut, three pauses and an HTTP error.
func storyOfChain(failures ...metrics.Symptom) []Event {
	h := &history.History{}
	for i, fault := range []string{"power_cut", "pause", "pause", "pause", "http_error"} {
		h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
			Fault: fault, Effective: true, InjectStarted: time.Duration(i+1) * time.Second, HealStarted: history.Never,
		})
	}
	h.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
	t := Timeline{Failures: failures, Events: faults(h)}
	t.addStory(h, nil)
	return t.Events
}

func TestStoryMarksNeedlessFaults(t *testing.T) {
	cause := metrics.Attribution{Faults: []string{"http_error"}, Shown: true, Folder: "trials/1"}
	for _, e := range storyOfChain(metrics.Symptom{Cause: cause}) {
		if (e.Note == "not needed") == (e.Fault == "http_error") {
			t.Errorf("%s has the note %q", e.Fault, e.Note)
		}
	}
}

func TestStoryKeepsAnEarlyPowerCutButNotTheFilesOfAnotherFailure(t *testing.T) {
	other := metrics.Symptom{PowerCut: &metrics.PowerCut{Unsynced: []history.UnsyncedFile{{File: "orders"}}}}
	events := storyOfChain(metrics.Symptom{}, other)
	if len(events) != 5 || events[0].Priority != firstPriority {
		t.Errorf("got %+v", events)
	}
}

func TestStoryOfAnOperationLacksTheNextRequestsOfItsCaller(t *testing.T) {
	hit := history.RequestHit{Name: "COMMIT", Outcome: "response lost", Next: []string{"BEGIN"}}
	h := &history.History{FaultWindows: []history.FaultWindow{{Effective: true, Requests: []history.RequestHit{hit}}}}
	for key, want := range map[string]string{"": "sent BEGIN", "chaos-c1.1": "COMMIT: response lost"} {
		story := Timeline{Failures: []metrics.Symptom{{}}, Events: faults(h)}
		story.Failures[0].Interruption = &metrics.Interruption{Request: "api → db: COMMIT", Key: key}
		story.addStory(h, nil)
		if got := story.Events[0].Words; !strings.HasSuffix(got, want) {
			t.Errorf("with the key %q: got %q, want the end %q", key, got, want)
		}
	}
}
