package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// source is the Go module of a system, and a main package that only calls it.
type source struct{ module, main string }

func sources() map[string]source {
	return map[string]source{
		"etcd": {"go.etcd.io/etcd/server/v3", `package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
`},
		"nats": {"github.com/nats-io/nats-server/v2", ""}, // it has a main package itself
	}
}

// buildSystem builds an unmodified version of a system from its Go module, unless that was done before.
func buildSystem(folder, system, version string) (program string, err error) {
	if program, err = filepath.Abs(filepath.Join(folder, system+"-"+version)); err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	dir, err := os.MkdirTemp("", "benchsearch")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	from := sources()[system]
	target, files := ".", map[string]string{"go.mod": fmt.Sprintf("module %s\n\ngo 1.16\n\nrequire %s v%s\n", system, from.module, version)}
	if from.main == "" {
		target = from.module
	} else {
		files["main.go"] = from.main
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	if err != nil {
		return "", err
	}
	fmt.Fprintf(os.Stderr, "building %s %s\n", system, version)
	command := exec.Command("go", "build", "-mod=mod", "-o", program, target)
	command.Dir, command.Stderr = dir, os.Stderr
	if err := command.Run(); err != nil {
		return "", fmt.Errorf("build %s %s: %w", system, version, err)
	}
	return program, nil
}
