package site

import (
	"fmt"
	"path/filepath"
	"strings"

	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// histories finds the history of a cycle. The names of the files have a label, which is unique for a fault with its parameters.
type histories struct {
	labels map[faultID]string
	known  map[string]bool   // labels with a readable history
	files  map[string]string // path by name
}

type faultID struct{ fault, spec string }

func historyName(label string, cycle int) string { return fmt.Sprintf("%s-c%d", label, cycle) }

func findHistories(dir string) (histories, error) {
	found := histories{labels: map[faultID]string{}, known: map[string]bool{}, files: map[string]string{}}
	paths, err := reports.HistoryFiles(dir)
	if err != nil {
		return found, err
	}
	for _, path := range paths {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		found.files[name] = path
		label := name[:max(strings.LastIndex(name, "-c"), 0)]
		if found.known[label] {
			continue
		}
		if info, _, err := reports.ReadHistory(path); err == nil { // the page of the cycle reports an unreadable one
			found.known[label] = true
			found.labels[faultID{info.Fault, info.FaultSpec}] = label
		}
	}
	return found, nil
}

// path returns "" if the cycle has no history.
func (h histories) path(fault, spec string, cycle int) string {
	if path := h.files[historyName(h.labels[faultID{fault, spec}], cycle)]; path != "" {
		return path
	}
	return h.search(spec, cycle)
}

// search tries every label. A stored fault may have another one in each cycle.
func (h histories) search(spec string, cycle int) string {
	for label := range h.known {
		if path := h.files[historyName(label, cycle)]; path != "" {
			if info, err := reports.ReadHistoryInfo(path); err == nil && info.FaultSpec == spec {
				return path
			}
		}
	}
	return ""
}

func (h histories) read(c cycle) (history.CycleInfo, *history.History, error) {
	info, decoded, err := reports.ReadHistory(h.path(c.Fault, c.Spec, c.Number))
	if err == nil && info.FaultSpec != c.Spec {
		info, decoded, err = reports.ReadHistory(h.search(c.Spec, c.Number))
	}
	return info, &decoded, err
}
