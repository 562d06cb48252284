package diskcalls

import (
	"io/fs"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
	"chaosctl/metrics/history"
)

// maxMappedFiles keeps a folder with a file for each row from delaying the end of a fault.
const maxMappedFiles = 1000

// failedOnDrive returns the first failed request of each file. The filter sees no call for a mapping, nor for a sync that had begun
// before the rule.
func failedOnDrive(r *ActiveRule, folder string, logs *filecall.TextLogs) (calls []Hindered) {
	call := history.HinderedCall{Call: "write-back", Errno: unix.ErrnoName(r.rule.Errno)}
	if r.rule.Calls[0] == filecall.Read {
		call.Call = filecall.Read
	}
	dir, _ := filepath.EvalSymlinks(folder) // without it, there are no files
	visited := 0
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		visited++
		if visited > maxMappedFiles || len(calls) == maxHindered {
			return fs.SkipAll
		}
		own := map[int64]bool{}
		if err == nil && entry.Type().IsRegular() && !logs.Contains(dir, path) {
			addBlocks(own, path)
		}
		if i := slices.IndexFunc(r.blocks, func(block int64) bool { return own[block] }); i >= 0 {
			relative, _ := filepath.Rel(dir, path) // it is in the folder
			call.File = nodepath.InMount(relative)
			calls = append(calls, Hindered{call, r.times[i]})
		}
		return nil
	})
	return calls
}
