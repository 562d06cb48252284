package confine

import (
	"os"
	"path/filepath"
	"slices"

	"chaosctl/internal/linux/userenv"
)

// Exceptions returns the values of --allow in a form that holds in any folder.
func Exceptions(targets []string) (all []string) {
	for _, target := range targets {
		if target == "" { // as from a variable that is not set; it must not stand for the current folder
			continue
		}
		if path, err := filepath.Abs(target); err == nil && target != AllowAll && !IsAddress(target) {
			target = withoutLinks(path)
		}
		all = append(all, target)
	}
	return all
}

// splitExceptions returns the paths that the processes of a service may really change, and the servers that they may reach.
func splitExceptions(allowed []string) (paths, servers []string) {
	for _, target := range slices.Concat(allowed, userenv.Shared()) {
		info, err := os.Stat(target)
		switch {
		case target == AllowAll:
		case IsAddress(target):
			servers = append(servers, target)
		case err == nil && info.Mode().Type() != os.ModeSocket:
			paths = append(paths, withoutLinks(target))
		default: // a socket must also show through the copy; a missing path may become either, or be in the /run of the host
			paths = append(paths, withoutLinks(target))
			servers = append(servers, withoutLinks(target))
		}
	}
	return paths, servers
}

// withoutLinks resolves as much of an absolute path as exists.
func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil || path == "/" {
		return resolved
	}
	return filepath.Join(withoutLinks(filepath.Dir(path)), filepath.Base(path))
}

func isWithin(dirs []string, path string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return Contains(dir, path) })
}
