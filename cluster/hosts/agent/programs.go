package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/hostcmd"
)

const (
	opLocate   wire.Op[string, string]               = "locate"
	opCheck    wire.Op[Command, wire.None]           = "check command"
	opPrograms wire.Op[wire.None, map[string]string] = "programs"
	opFindCopy wire.Op[filetree.File, string]        = "find copy"
	opInstall  wire.Op[filetree.File, string]        = "install"
)

// Locate returns the path of a program on the host, or "" if it has none. The name may be a path.
func (a *Agent) Locate(ctx context.Context, name string) (string, error) {
	return call(ctx, a, opLocate, name)
}

// CheckCommand returns why a command would not start, such as a script with CRLF line ends. It runs nothing.
func (a *Agent) CheckCommand(ctx context.Context, c Command) error {
	_, err := call(ctx, a, opCheck, c)
	return err
}

// InstalledPrograms returns the paths of all programs in the PATH of the host by name.
func (a *Agent) InstalledPrograms(ctx context.Context) (map[string]string, error) {
	return call(ctx, a, opPrograms, wire.None{})
}

// Provide returns the path of a program of this host on that of the agent. It copies the program unless that host has one with its hash.
func (a *Agent) Provide(ctx context.Context, program filetree.File) (string, error) {
	if path, err := call(ctx, a, opFindCopy, program); path != "" || err != nil {
		return path, err
	}
	content, err := os.Open(program.Path)
	if err != nil {
		return "", err
	}
	defer content.Close()
	upload := a.Upload(ctx)
	if err := cmp.Or(upload.AddContent(filetree.Piece{Name: program.Hash, Mode: 0o755}, content), upload.Flush()); err != nil {
		return "", fmt.Errorf("copy %s: %w", program.Path, err)
	}
	return call(ctx, a, opInstall, program)
}

// programPath returns where a host keeps its copy of a program.
func programPath(dir, hash, name string) string {
	return filepath.Join(dir, "programs", hash, filepath.Base(name))
}

func (s *server) handlePrograms(h wire.Handlers) {
	opLocate.Handle(h, func(_ context.Context, name string) (string, error) {
		path, _ := hostcmd.LookPath(name, os.Getenv("PATH"))
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			path = ""
		}
		return path, nil
	})
	opCheck.Handle(h, func(_ context.Context, c Command) (wire.None, error) { return wire.None{}, c.Cmd().Err })
	opPrograms.Handle(h, func(context.Context, wire.None) (map[string]string, error) {
		paths := map[string]string{}
		for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
			entries, _ := os.ReadDir(dir) // it may not exist
			for _, entry := range entries {
				paths[entry.Name()] = cmp.Or(paths[entry.Name()], filepath.Join(dir, entry.Name()))
			}
		}
		return paths, nil
	})
	opFindCopy.Handle(h, func(_ context.Context, program filetree.File) (string, error) {
		for _, path := range []string{program.Path, programPath(s.Dir, program.Hash, program.Path)} {
			if isCopy(path, program) {
				s.markUsed(program.Hash)
				return path, nil
			}
		}
		return "", nil
	})
	opInstall.Handle(h, func(_ context.Context, program filetree.File) (string, error) {
		uploaded, path := filepath.Join(s.workDir(), program.Hash), programPath(s.Dir, program.Hash, program.Path)
		if !isCopy(uploaded, program) {
			return "", fmt.Errorf("%s has changed while it was copied", program.Path)
		}
		return path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.Rename(uploaded, path))
	})
}

func isCopy(path string, program filetree.File) bool {
	if info, err := os.Stat(path); err != nil || info.Size() != program.Size || info.Mode()&0o111 == 0 {
		return false
	}
	found, err := filetree.DescribeFile(path)
	return err == nil && found.Hash == program.Hash
}

// keepPrograms is how long a host keeps a copy that no session uses. It is longer than the longest campaign.
const keepPrograms = 8 * 24 * time.Hour

func (s *server) markUsed(hash string) {
	_ = os.Chtimes(filepath.Dir(programPath(s.Dir, hash, "-")), time.Time{}, time.Now()) // there may be no copy
}

func (s *server) removeOldPrograms() {
	dirs, _ := filepath.Glob(filepath.Join(s.Dir, "programs", "*")) // the pattern is valid
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err == nil && len(info.Name()) == 2*sha256.Size && time.Since(info.ModTime()) > keepPrograms {
			_ = os.RemoveAll(dir) // the next session tries again
		}
	}
}
