package userenv

import (
	"os"
	"path/filepath"
)

// ShareVariable lists the paths that the processes of a service may really change, with colons between them.
const ShareVariable = "CHAOSCTL_SHARE"

// Shared returns those paths in their absolute form.
func Shared() (paths []string) {
	for _, entry := range filepath.SplitList(os.Getenv(ShareVariable)) {
		if path, err := filepath.Abs(entry); err == nil && entry != "" {
			paths = append(paths, path)
		}
	}
	return paths
}
