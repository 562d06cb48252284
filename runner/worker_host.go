package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/files/private"
	"chaosctl/internal/linux/subid"
	"chaosctl/runner/event"
)

// PreflightProgram is the name of the child process that checks the host of a worker. Its task is a Shard without cycles.
const PreflightProgram = "preflight"

// ServePreflight returns the child process that fails if its host cannot run a campaign.
func ServePreflight(newPlan func(Campaign) (*Plan, error)) cluster.Program {
	return child.Task(PreflightProgram, func(ctx context.Context, s Shard, parent *child.Parent) error {
		if err := agreeOnIDs(s, parent); err != nil {
			return err
		}
		c := s.Campaign.withPaths(s.Paths)
		c.Dir, c.Secrets = s.Dir, parent.Secrets
		p, err := newPlan(c)
		if err != nil {
			return err
		}
		executable, err := os.Executable()
		if err = errors.Join(err, p.Preflight(ctx)); err != nil || c.Version == "" {
			return err
		}
		if p.AskVersion(ctx, executable); p.Version != c.Version {
			return fmt.Errorf("the campaign tests %q, but the version on this host is %q: install the same one, with its libraries",
				c.Version, cmp.Or(p.Version, "unknown"))
		}
		return nil
	})
}

// AcceptsIDs is the event with which PreflightProgram responds to Shard.OffersIDs.
const AcceptsIDs event.Type = "accepts_ids"

// agreeOnIDs leaves containers one user unless both sides know subordinate ids. A worker may be of another release than this program.
func agreeOnIDs(s Shard, parent *child.Parent) error {
	if !s.OffersIDs {
		return os.Setenv(subid.Variable, "none")
	}
	return parent.Emit(event.Event{Type: AcceptsIDs})
}

// withPaths returns the campaign with other paths for its programs and folders.
func (c Campaign) withPaths(paths map[string]string) Campaign {
	c.FaultFiles, c.Plugins = slices.Clone(c.FaultFiles), slices.Clone(c.Plugins)
	c.copies = paths
	all := []*string{&c.Binary, &c.NextBinary, &c.Folder}
	for i := range c.FaultFiles {
		all = append(all, &c.FaultFiles[i].Folder)
	}
	for i := range c.Plugins {
		all = append(all, &c.Plugins[i].Path)
	}
	for _, path := range all {
		if folder, ok := paths[filepath.Dir(*path)]; ok && paths[*path] == "" {
			*path = filepath.Join(folder, filepath.Base(*path))
		} else {
			*path = cmp.Or(paths[*path], *path)
		}
	}
	return c
}

// ReadLogs returns the nodes' logs of a cycle that did not pass, or in which the shard died.
func (s Shard) ReadLogs(number int, hasDied bool) (map[string][]byte, error) {
	if hasDied {
		if err := s.keepLogs(number); err != nil {
			return nil, err
		}
	}
	entries, err := os.ReadDir(s.logDir(number))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	logs := map[string][]byte{}
	for _, entry := range entries {
		if err == nil && entry.Type().IsRegular() {
			logs[entry.Name()], err = os.ReadFile(filepath.Join(s.logDir(number), entry.Name()))
		}
	}
	return logs, errors.Join(err, os.RemoveAll(s.logDir(number)))
}

// WriteLogs stores the result of ReadLogs in the folder of a campaign, and removes the logs of an earlier result.
func WriteLogs(campaignDir, label string, cycle int, logs map[string][]byte) error {
	dir := logDir(campaignDir, filepath.Base(label), cycle)
	err := os.RemoveAll(dir)
	if err == nil && len(logs) > 0 {
		err = private.MkdirAll(dir, private.FolderMode)
	}
	for name, text := range logs {
		if err == nil {
			err = private.WriteFile(filepath.Join(dir, filepath.Base(name)), text)
		}
	}
	if err != nil {
		return fmt.Errorf("keep node logs: %w", err)
	}
	return nil
}
