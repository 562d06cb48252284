// Package userpath interprets paths as people write them where no shell reads them: in files, variables and --flag=VALUE.
package userpath

import (
	"fmt"
	"os"
	"os/user"
	"strings"
)

// Expand replaces a leading ~ or ~USER by the home folder. Like a shell, it leaves ~NAME alone if there is no such user.
func Expand(path string) (string, error) {
	first, _, _ := strings.Cut(path, "/")
	name, hasTilde := strings.CutPrefix(first, "~")
	if !hasTilde {
		return path, nil
	}
	rest := path[len(first):]
	if name != "" {
		if u, err := user.Lookup(name); err == nil && u.HomeDir != "" {
			return u.HomeDir + rest, nil
		}
		return path, nil
	}
	if home := os.Getenv("CHAOSCTL_USER_HOME"); home != "" { // the child processes of chaosctl have no HOME
		return home + rest, nil
	}
	if home, err := os.UserHomeDir(); err == nil {
		return home + rest, nil
	}
	if u, err := user.Current(); err == nil && u.HomeDir != "" { // services often have no HOME
		return u.HomeDir + rest, nil
	}
	return "", fmt.Errorf("cannot expand ~ in %q: set HOME, or write the whole path", path)
}
