package nodedisk

import (
	"io/fs"
	"os"
	"regexp"
	"syscall"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
	"chaosctl/metrics/history"
)

// Limits that keep the search for keys from delaying a restart.
const (
	maxListed      = 2000
	maxSampled     = 64
	samplesPerKind = 4
	sampleSize     = 4 << 10 // at each end of a file
)

// workloadKey matches the keys that workloads write, such as c7-w42 and chaos-c7.42.
var workloadKey = regexp.MustCompile(`c(haos-(warmup-)?c\d|\d+-[wpk]\d)`)

// keyedFiles holds the kinds of files in which a node stores the keys of its clients, by filecall.Pattern. It tells a journal from a
// file of statistics, when a power cut has taken both.
type keyedFiles map[string]bool

// findKeys must precede the loss of the data. It leaves out what it cannot read, because no verdict depends on it.
func findKeys(dir string) keyedFiles {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil
	}
	defer func() { _ = root.Close() }()
	found := keyedFiles{}
	samples := map[string]int{}
	listed := 0
	sampled := 0
	_ = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		listed++
		if listed > maxListed || sampled == maxSampled {
			return fs.SkipAll
		}
		kind := filecall.Pattern(nodepath.InMount(path))
		if err == nil && entry.Type().IsRegular() && !found[kind] && samples[kind] < samplesPerKind {
			sampled++
			samples[kind]++
			found[kind] = hasKey(root, path)
		}
		return nil
	})
	return found
}

func hasKey(root *os.Root, path string) bool {
	file, err := root.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return false
	}
	sample := make([]byte, sampleSize)
	for _, offset := range []int64{max(0, info.Size()-sampleSize), 0} {
		n, _ := file.ReadAt(sample, offset) // a short file ends early
		if workloadKey.Match(sample[:n]) {
			return true
		}
	}
	return false
}

func (k keyedFiles) mark(files []history.UnsyncedFile) {
	for i, file := range files {
		files[i].HasKeys = k[filecall.Pattern(file.File)]
	}
}
