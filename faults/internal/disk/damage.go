package disk

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
)

// recentFiles stands for the files that were written last. They hold the workload, whereas most others may never be read again.
const (
	recentFiles = "recent"
	maxRecent   = 8
)

const blockSize = 4096

// dataFiles returns the paths in a directory of the regular files that match a pattern and have a byte that is not zero, sorted.
func dataFiles(dir, pattern string) ([]string, error) {
	var logs filecall.TextLogs
	var paths, textLogs []string
	changed := map[string]int64{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err != nil || info.Size() == 0 {
			return err
		}
		relative := strings.TrimPrefix(path, filepath.Clean(dir)+"/")
		byName, _ := filepath.Match(pattern, entry.Name()) // the pattern was checked
		byPath, _ := filepath.Match(pattern, nodepath.InMount(relative))
		switch changed[relative] = info.ModTime().UnixNano(); {
		case pattern == recentFiles && logs.Contains(dir, path):
			textLogs = append(textLogs, relative)
		case pattern == recentFiles, byName, byPath, nodepath.MatchesInContainer(pattern, relative):
			paths = append(paths, relative)
		}
		return nil
	})
	isBlank := func(path string) bool { return hasOnlyZeros(filepath.Join(dir, path)) }
	if paths = slices.DeleteFunc(paths, isBlank); len(paths) == 0 { // then the data only looks like a log
		paths = textLogs
	}
	if pattern == recentFiles {
		slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(changed[b], changed[a]) })
		paths = paths[:min(len(paths), maxRecent)]
	}
	slices.Sort(paths)
	return paths, err
}

// hasOnlyZeros is also true for a file that cannot be read.
func hasOnlyZeros(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer file.Close()
	for buffer := make([]byte, 16*blockSize); ; {
		n, err := file.Read(buffer)
		if hasData := bytes.Count(buffer[:n], []byte{0}) < n; hasData || err != nil {
			return !hasData
		}
	}
}

// damageFile damages a file at a random byte that is not zero, since databases reserve much space that they have not used yet. It
// returns the offset, or -1 if there is no such byte. The damage is synced, so that no power cut undoes it.
func damageFile(path, mode string, random *rand.Rand) (offset int64, err error) {
	info, err := os.Stat(path)
	if err == nil && info.Mode()&0o200 == 0 { // some databases protect finished files
		err = os.Chmod(path, info.Mode()|0o200)
		defer os.Chmod(path, info.Mode()) //nolint:errcheck // it has just worked
	}
	if err != nil {
		return -1, err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return -1, err
	}
	defer file.Close()
	offset, value, err := randomUsedByte(file, random)
	if offset < 0 || err != nil {
		return -1, err
	}
	switch mode {
	case flip:
		_, err = file.WriteAt([]byte{value ^ 1<<random.IntN(8)}, offset)
	case truncate:
		err = file.Truncate(offset)
	case zero:
		offset -= offset % blockSize
		_, err = file.WriteAt(make([]byte, min(blockSize, info.Size()-offset)), offset)
	}
	return offset, errors.Join(err, file.Sync())
}

// randomUsedByte reads a file once, and keeps each block with the weight of its bytes that are not zero.
func randomUsedByte(file *os.File, random *rand.Rand) (offset int64, value byte, err error) {
	choices := rand.New(rand.NewPCG(random.Uint64(), 0)) // the size of the file must not change later choices
	offset = -1
	buffer := make([]byte, 16*blockSize)
	for start, total := int64(0), int64(0); ; {
		n, err := file.Read(buffer)
		if errors.Is(err, io.EOF) {
			return offset, value, nil
		} else if err != nil {
			return -1, 0, err
		}
		used := n - bytes.Count(buffer[:n], []byte{0})
		if total += int64(used); used > 0 && choices.Int64N(total) < int64(used) {
			skip := choices.IntN(used)
			i := slices.IndexFunc(buffer[:n], func(b byte) bool {
				if b != 0 {
					skip--
				}
				return skip < 0
			})
			offset, value = start+int64(i), buffer[i]
		}
		start += int64(n)
	}
}
