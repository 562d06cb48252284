package metrics

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// PowerCut is the last power cut before a symptom, with what it has taken from the disks.
type PowerCut struct {
	AtMS     float64                `json:"at_ms"`
	Unsynced []history.UnsyncedFile `json:"unsynced"` // first those that the failure names, and then the newest
}

// powerCutBefore returns nil if no power cut has taken anything, or if the symptom is a loss that needed none.
func powerCutBefore(m *model.Model, s Symptom) *PowerCut {
	untilMS := s.SeenMS
	if s.Loss != nil {
		untilMS = s.Loss.AtMS
	}
	for _, w := range slices.Backward(faultsDuring(m, 0, history.Unbounded)) {
		isEarlier := untilMS == 0 || Milliseconds(w.InjectStarted) <= untilMS
		if isEarlier && len(w.Unsynced) > 0 && s.Disk != IntactDisk {
			return &PowerCut{AtMS: Milliseconds(w.InjectStarted), Unsynced: byRelevance(m, w.Unsynced, s)}
		}
	}
	return nil
}

// byRelevance puts the files first that are named after a lost key, and then those that the service names in its errors.
func byRelevance(m *model.Model, files []history.UnsyncedFile, s Symptom) []history.UnsyncedFile {
	keys := lostKeys(m, s.Loss)
	words := errorsOfService(m)
	relevance := map[string]int{}
	for _, file := range files {
		relevance[file.File] = len(namedPart(file.File, words))
		if slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(file.File, key) }) {
			relevance[file.File] = math.MaxInt
		}
	}
	sorted := slices.DeleteFunc(slices.Clone(files), func(file history.UnsyncedFile) bool { // a node that syncs had that write in flight
		isWrite := file.Change == history.FileWritten || file.Change == history.FileOverwritten
		return isWrite && slices.ContainsFunc(files, func(other history.UnsyncedFile) bool {
			return other.File == file.File && other.Node == file.Node && other.Change == history.FileSyncFailed
		})
	})
	slices.SortStableFunc(sorted, func(a, b history.UnsyncedFile) int {
		isRemoved := countIf(a.Change == history.FileRemoved) - countIf(b.Change == history.FileRemoved) // that loses no data
		return cmp.Or(cmp.Compare(relevance[b.File], relevance[a.File]), isRemoved)
	})
	return sorted
}

func lostKeys(m *model.Model, loss *Loss) (keys []string) {
	isLost := map[int]bool{}
	for _, index := range cmp.Or(loss, &Loss{}).Operations {
		isLost[index] = true
	}
	for _, op := range m.Operations {
		if isLost[op.Index] && op.Key != "" {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

// errorsOfService returns the problems in the logs, and the responses that have shown an outage or broken an invariant.
func errorsOfService(m *model.Model) string {
	var texts []string
	for _, l := range m.Output {
		if l.Level != "" {
			texts = append(texts, l.Line)
		}
	}
	for _, w := range model.Overdue(m) {
		texts = append(texts, w.Error)
	}
	for _, v := range m.Invariants {
		if broken, _ := v.Violation(); broken != nil {
			texts = append(texts, broken.Detail)
		}
	}
	return strings.Join(texts, "\n")
}

// namedPart returns the longest end of a path that a text has, or "".
func namedPart(path, text string) string {
	for path != "" && !strings.Contains(text, path) {
		_, path, _ = strings.Cut(path, "/")
	}
	return path
}
