package reports

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/files/private"
	"chaosctl/metrics/history"
)

// HistoryDir is the folder within a campaign's folder that holds one history per cycle.
const HistoryDir = "history"

const historySuffix = ".hist.gz"

// WriteHistory stores the history of a cycle, as written by history.Encode, and replaces an earlier
// one. The label names the fault and is unique within the campaign.
func WriteHistory(campaignDir, label string, cycle int, encoded []byte) error {
	dir := filepath.Join(campaignDir, HistoryDir)
	err := os.Mkdir(dir, private.FolderMode)
	if err == nil {
		private.Give(dir)
		err = syncDir(campaignDir)
	}
	if err == nil || errors.Is(err, fs.ErrExist) {
		err = writeAtomically(historyPath(dir, filepath.Base(label), cycle, encoded), private.FileMode, encoded)
	}
	if err != nil {
		return fmt.Errorf("store the history of %s, cycle %d: %w", label, cycle, err)
	}
	return nil
}

// historyPath returns the file of a label, unless that holds the history of another fault. A stored campaign may have numbered the
// variants of a fault in another order.
func historyPath(dir, label string, cycle int, encoded []byte) string {
	for name, variant := label, 2; ; name, variant = fmt.Sprintf("%s-%d", label, variant), variant+1 {
		path := filepath.Join(dir, fmt.Sprintf("%s-c%d%s", name, cycle, historySuffix))
		stored, err := ReadHistoryInfo(path)
		if err != nil {
			return path
		}
		if info, err := history.DecodeInfo(bytes.NewReader(encoded)); err != nil || info.FaultSpec == stored.FaultSpec {
			return path
		}
	}
}

// ReadHistory reads a history file.
func ReadHistory(path string) (history.CycleInfo, history.History, error) {
	var h history.History
	info, err := readHistory(path, func(file io.Reader) (info history.CycleInfo, err error) {
		info, h, err = history.Decode(file)
		return info, err
	})
	return info, h, err
}

// ReadHistoryInfo identifies the cycle of a history file, and finds out whether the file is damaged or that of another cycle. It is
// faster than ReadHistory.
func ReadHistoryInfo(path string) (history.CycleInfo, error) {
	info, err := readHistory(path, history.DecodeInfo)
	if _, cycle := splitHistoryName(path); err == nil && cycle != 0 && cycle != info.Cycle {
		err = fmt.Errorf("read the history %s: it is that of cycle %d", path, info.Cycle)
	}
	return info, err
}

func readHistory(path string, decode func(io.Reader) (history.CycleInfo, error)) (history.CycleInfo, error) {
	file, err := OpenFile(filepath.Dir(path), filepath.Base(path))
	if err != nil {
		return history.CycleInfo{}, fmt.Errorf("open a history: %w", err)
	}
	defer file.Close()
	info, err := decode(file)
	if err != nil {
		return history.CycleInfo{}, fmt.Errorf("read the history %s: %w", path, err)
	}
	return info, nil
}

// HistoryFiles returns the paths of a campaign's histories, sorted by fault and cycle. There are
// none if the path is a file.
func HistoryFiles(campaignDir string) ([]string, error) {
	dir := filepath.Join(campaignDir, HistoryDir)
	if info, err := os.Stat(campaignDir); err == nil && !info.IsDir() {
		return nil, nil
	}
	entries, err := readFolder(campaignDir, HistoryDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the histories: %w", err)
	}
	var paths []string
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), historySuffix) && !strings.HasPrefix(entry.Name(), ".") {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	slices.SortFunc(paths, func(a, b string) int {
		labelA, cycleA := splitHistoryName(a)
		labelB, cycleB := splitHistoryName(b)
		return cmp.Or(cmp.Compare(labelA, labelB), cmp.Compare(cycleA, cycleB), cmp.Compare(a, b))
	})
	return paths, nil
}

// splitHistoryName returns cycle 0 for files that WriteHistory did not write.
func splitHistoryName(path string) (label string, cycle int) {
	name := strings.TrimSuffix(filepath.Base(path), historySuffix)
	if i := strings.LastIndex(name, "-c"); i >= 0 {
		if cycle, err := strconv.Atoi(name[i+len("-c"):]); err == nil {
			return name[:i], cycle
		}
	}
	return name, 0
}
