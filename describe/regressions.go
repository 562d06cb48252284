package describe

import (
	"path/filepath"
	"strings"
)

func checkRegressions(d *Definition, m *mistakes) {
	switch {
	case d.Attach != nil:
		m.forbid("regressions", "an existing service takes no regressions: remove this key, or replay a reproducer with chaosctl replay")
	case strings.TrimSpace(d.Regressions) == "":
		m.forbid("regressions", "it must name a folder with reproducers, such as chaos/regressions")
	}
}

// regressionsOf returns the absolute path of the folder with reproducers, or "".
func regressionsOf(d *Definition) string {
	if d.Regressions == "" {
		return ""
	}
	folder := within(d.folder, inHome(d.Regressions))
	if absolute, err := filepath.Abs(folder); err == nil {
		return absolute
	}
	return folder
}
