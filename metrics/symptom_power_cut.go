package metrics

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// PowerCut is the last power cut before a symptom, with what it has taken from the disks.
type PowerCut struct {
	AtMS     float64                `json:"at_ms"`
	Unsynced []history.UnsyncedFile `json:"unsynced"` // first those that fit the failure best, and then the newest
	// Unrelated is the number of changes at the end of Unsynced that no report blames.
	Unrelated int `json:"unrelated,omitempty"`
}

// Suspects returns the changes that fit the failure best. The receiver may be nil.
func (p *PowerCut) Suspects() []history.UnsyncedFile {
	if p == nil {
		return nil
	}
	return p.Unsynced[:max(0, len(p.Unsynced)-max(0, p.Unrelated))]
}

// powerCutBefore returns nil if no power cut has taken anything, or if the symptom needed none.
func powerCutBefore(m *model.Model, s Symptom) *PowerCut {
	untilMS := s.SeenMS
	if s.Loss != nil {
		untilMS = s.Loss.AtMS
	}
	for _, w := range slices.Backward(faultsDuring(m, 0, history.Unbounded)) {
		isEarlier := untilMS == 0 || Milliseconds(w.InjectStarted) <= untilMS
		if isEarlier && len(w.Unsynced) > 0 && s.Disk != failure.IntactDisk && s.Stall == nil && !sparesTrustedDisk(m, s, w) {
			clues := fileClues{isLoss: s.Disk != "", keys: lostKeys(m, s.Loss), errors: errorsOfService(m, w.InjectStarted)}
			return clues.rank(w)
		}
	}
	return nil
}

// fit says how well an undone change explains a failure.
//
// A correct service loses changes in a power cut too, so only those with the best fit are blamed. Suppose that 50 writes are lost, and
// the cut has taken 30 KiB of LOG, 4 bytes of counter and 2 KiB of journal. LOG has messages, and counter has no room for 50 keys.
// That leaves journal. If several files are left, those in which keys were seen go first.
type fit int

const (
	fitsNot fit = iota
	fitsPossibly
	fitsWell
	fitsByContent
	fitsExactly
)

// fileClues holds the facts of a failure that can point to a file.
type fileClues struct {
	isLoss bool
	keys   []string // that are lost, if they are known
	errors string
}

func (c fileClues) rank(cut history.FaultWindow) *PowerCut {
	fits := map[history.UnsyncedFile]fit{}
	best := fitsPossibly
	for _, file := range cut.Unsynced {
		fits[file] = c.fitOf(file)
		best = max(best, fits[file])
	}
	p := &PowerCut{AtMS: Milliseconds(cut.InjectStarted), Unsynced: slices.Clone(cut.Unsynced)}
	slices.SortStableFunc(p.Unsynced, func(a, b history.UnsyncedFile) int {
		return cmp.Or(cmp.Compare(fits[b], fits[a]), len(namedPart(b.File, c.errors))-len(namedPart(a.File, c.errors)))
	})
	for _, file := range p.Unsynced {
		p.Unrelated += countIf(fits[file] < best)
	}
	return p
}

// scratchName matches the files that a service does not expect to survive.
var scratchName = regexp.MustCompile(`(?i)(^|[./])(pid|lock|te?mp)$`)

func (c fileClues) fitOf(file history.UnsyncedFile) fit {
	isNamed := namedPart(file.File, c.errors) != ""
	isNamedAfterKey := slices.ContainsFunc(c.keys, func(key string) bool { return strings.Contains(file.File, key) })
	isAuxiliary := message.IsLogName(file.File) || scratchName.MatchString(file.File)
	switch {
	case isNamedAfterKey, file.Change == history.FileSyncFailed && !isAuxiliary:
		return fitsExactly
	case c.isLoss && file.HasKeys && !isAuxiliary && c.canHoldLoss(file):
		return fitsByContent
	case c.isLoss && isAuxiliary && !file.HasKeys: // its name may mislead, so it remains a suspect unless another file fits
		return fitsPossibly
	case isNamed, c.isLoss && c.canHoldLoss(file):
		return fitsWell
	case isAuxiliary:
		return fitsNot
	}
	return fitsPossibly
}

// canHoldLoss reports whether a change has room for the lost keys. A rename or a tear can hide any amount of data.
func (c fileClues) canHoldLoss(file history.UnsyncedFile) bool {
	if file.Change == history.FileReplaced || file.Change == history.FileRenamed || file.Change == history.FileTorn {
		return true
	}
	return file.Bytes > int64(len(strings.Join(c.keys, "")))
}

func lostKeys(m *model.Model, loss *Loss) (keys []string) {
	isLost := each.Set(cmp.Or(loss, &Loss{}).Operations)
	for _, op := range m.Operations {
		if isLost[op.Index] && op.Key != "" {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

// errorsOfService returns the problems in the logs since a time, and the responses that have shown an outage or broken an invariant.
func errorsOfService(m *model.Model, since time.Duration) string {
	var texts []string
	for _, l := range m.Output {
		mayBeRecent := l.At >= since || l.At == history.Never || l.Repeats > 0
		if l.Level != "" && mayBeRecent {
			texts = append(texts, l.Line)
		}
	}
	for _, r := range m.Restarts {
		texts = append(texts, r.Error)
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
