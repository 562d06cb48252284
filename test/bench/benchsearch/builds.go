package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// currentBuild is the program that make has built from the working tree.
const currentBuild = "bin/chaosctl"

// build is one chaosctl.
type build struct {
	name    string // as the user has written it
	id      string // its commit, or the hash of its file
	program string
	tuning  string // empty for the defaults of its search
}

// findBuild takes the path of a program, or a commit, which it builds once.
func findBuild(folder, name string) (build, error) {
	if content, err := os.ReadFile(name); err == nil {
		program, err := filepath.Abs(name)
		return build{name: name, id: fmt.Sprintf("%x", sha256.Sum256(content)), program: program}, err
	}
	output, err := exec.Command("git", "rev-parse", "--verify", "--end-of-options", name+"^{commit}").Output()
	if err != nil {
		return build{}, fmt.Errorf("-builds: %q is neither a program nor a commit of this clone", name)
	}
	b := build{name: name, id: strings.TrimSpace(string(output))}
	if b.program, err = filepath.Abs(filepath.Join(folder, "chaosctl-"+b.id)); err != nil {
		return build{}, err
	}
	if _, err := os.Stat(b.program); err == nil {
		return b, nil
	}
	return b, buildCommit(b.id, b.program)
}

func buildCommit(commit, program string) error {
	dir, err := os.MkdirTemp("", "benchsearch")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fmt.Fprintf(os.Stderr, "building chaosctl %.8s\n", commit)
	archive := filepath.Join(dir, "source.tar")
	for _, words := range [][]string{
		{"git", "archive", "--output", archive, commit},
		{"tar", "-xf", archive, "-C", dir},
		{"go", "build", "-C", dir, "-trimpath", "-o", program, "./cmd/chaosctl"},
	} {
		if err := runTool(words...); err != nil {
			return err
		}
	}
	return nil
}

func runTool(words ...string) error {
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(words, " "), err)
	}
	return nil
}
