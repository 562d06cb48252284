package cycle

import (
	"fmt"
	"path/filepath"

	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
)

// WorkDir returns the folder for the nodes of a cycle within the work folder of its shard. Cycles that may share a cluster
// share the folder.
func WorkDir(shardDir string, cycle, reuse int) string {
	if reuse > 1 {
		return filepath.Join(shardDir, "cluster")
	}
	return filepath.Join(shardDir, fmt.Sprintf("cycle-%d", cycle))
}

// KeepLogs moves the nodes' logs from a cycle's work folder to another folder, without secrets. It does nothing if
// there are none.
func KeepLogs(workDir, to string, redactor *secret.Redactor) error {
	logs, err := filepath.Glob(filepath.Join(workDir, "*.log"))
	if err != nil || len(logs) == 0 {
		return err
	}
	if err := private.MkdirAll(to, private.FolderMode); err != nil {
		return fmt.Errorf("keep node logs: %w", err)
	}
	for _, log := range logs {
		if err := redactor.Log(log, filepath.Join(to, filepath.Base(log))); err != nil {
			return fmt.Errorf("keep node logs: %w", err)
		}
	}
	return nil
}
