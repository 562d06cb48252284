package container

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/network/keyring"
)

const (
	authorityVariable = "CHAOSCTL_AUTHORITY"
	trustFolder       = "/dev/trust" // in the container; elsewhere, it would be on the node's disk
)

// Trust makes the container of a command accept an authority in the PEM format. It reports whether the command is that of a Task.
func Trust(cmd *exec.Cmd, authority []byte) bool {
	isTask := slices.ContainsFunc(cmd.Env, func(entry string) bool { return strings.HasPrefix(entry, taskVariable+"=") })
	if isTask {
		cmd.Env = append(slices.Clip(cmd.Env), authorityVariable+"="+string(authority))
	}
	return isTask
}

// trustVariables returns those to add to the environment of a container whose files are mounted.
func (t Task) trustVariables() ([]string, error) {
	authority := os.Getenv(authorityVariable)
	if authority == "" {
		return nil, nil
	}
	store := keyring.InFolder(root + trustFolder)
	trust := keyring.Trust{
		Authority: []byte(authority),
		Resolve: func(path string) (string, error) {
			if !filepath.IsAbs(path) {
				path = filepath.Join(t.WorkingDir, path)
			}
			return nodepath.InRoot(root, path)
		},
		Store: func(name string, content []byte) (string, error) {
			path, err := store(name, content)
			return strings.TrimPrefix(path, root), err
		},
	}
	return trust.Variables(lastValues(t.Env))
}
