package compose

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
)

// Build is a call of docker build.
type Build struct {
	Context string   `json:"context"`
	Flags   []string `json:"flags,omitempty"`
	Inline  string   `json:"inline,omitempty"` // the Dockerfile
}

func (l *loader) build(c *types.BuildConfig) *Build {
	b := &Build{Context: cmp.Or(c.Context, l.dir), Inline: c.DockerfileInline}
	add := func(isSet bool, flag string) {
		if isSet {
			b.Flags = append(b.Flags, flag)
		}
	}
	file := c.Dockerfile
	if filepath.IsAbs(b.Context) { // otherwise it is a URL
		file = inFolder(b.Context, file)
	}
	add(c.Dockerfile != "", "--file="+file)
	add(b.Inline != "", "--file=-")
	add(c.Target != "", "--target="+c.Target)
	add(c.Network != "", "--network="+c.Network)
	add(c.NoCache, "--no-cache")
	add(c.Pull, "--pull")
	for _, argument := range c.Args.Resolve(l.lookup).ToMapping().Values() {
		add(true, "--build-arg="+argument)
	}
	return b
}

// tag names the image. It replaces no image of the user, and no public registry has it.
func (b *Build) tag() string {
	return fmt.Sprintf("localhost/chaosctl-build:%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", *b)))
}

// shareBuilds gives a build to the services that only name its image.
func shareBuilds(p *Project, configs map[string]types.ServiceConfig) {
	for _, built := range p.Services {
		for i, s := range p.Services {
			if built.Build != nil && s.Build == nil && s.Image == configs[built.Name].Image {
				p.Services[i].Image, p.Services[i].Build = built.Image, built.Build
			}
		}
	}
}

// Run builds an image with the user's Docker or Podman.
func (b *Build) Run(ctx context.Context, tag string, progress io.Writer) error {
	engine, err := findEngine(ctx)
	if err != nil {
		return err
	}
	var output lastLine
	cmd := exec.CommandContext(ctx, engine, slices.Concat([]string{"build", "--tag=" + tag}, b.Flags, []string{"--", b.Context})...)
	cmd.Stdin, cmd.Stdout = strings.NewReader(b.Inline), io.MultiWriter(&output, progress)
	cmd.Stderr, cmd.WaitDelay, cmd.SysProcAttr = cmd.Stdout, time.Second, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("%s build: %w: %q", engine, err, output.String()))
	}
	return nil
}

// findEngine prefers Docker, unless its daemon is down and Podman is installed.
func findEngine(ctx context.Context) (string, error) {
	has := func(program string) bool {
		_, err := exec.LookPath(program)
		return err == nil
	}
	switch {
	case !has("docker") && !has("podman"):
		return "", errors.New("build needs docker or podman in PATH: install one, or give the role an image")
	case !has("podman") || exec.CommandContext(ctx, "docker", "version").Run() == nil:
		return "docker", nil
	}
	return "podman", nil
}

// lastLine keeps the end of an output.
type lastLine struct{ end []byte }

func (l *lastLine) Write(text []byte) (int, error) {
	const kept = 400
	l.end = append(l.end, text...)
	l.end = l.end[max(0, len(l.end)-kept):]
	return len(text), nil
}

func (l *lastLine) String() string {
	text := strings.TrimSpace(string(l.end))
	return text[strings.LastIndex(text, "\n")+1:]
}
