package filecall_test

import (
	"path/filepath"
	"testing"

	"chaosctl/cluster/hook/filecall"
)

func TestPatternFitsTheFilesOfOtherRuns(t *testing.T) {
	for want, files := range map[string][]string{
		"wal/*.wal":         {"wal/0000000000000000-0000000000000000.wal", "wal/000000000000000a-00000000000f3c21.wal"},
		"*/data_level*.bin": {"a3f09c1e-abcd-4e21-b7aa-0123456789ab/data_level0.bin", "7c9e6679-7425-40de-944b-e07fc1f90ae7/data_level0.bin"},
		"objects/*/*":       {"objects/ab/cdef0123", "objects/07/99aa11bb"},
		"db/tmp*":           {"db/tmpk_x9qz2a", "db/tmpabcxyzqq"},
		"currentEpoch.tmp":  {"currentEpoch.tmp"},
		"MANIFEST-*":        {"MANIFEST-000005"},
		"x*y":               {"x\x1b[\"y", "x \xff\ny"},
		"状态.*":              {"状态.1"},
		".":                 {"."},
	} {
		for _, file := range files {
			got := filecall.Pattern(file)
			if fits, _ := filepath.Match(got, file); got != want || !fits {
				t.Errorf("%q: got %q, want %q", file, got, want)
			}
		}
	}
}
