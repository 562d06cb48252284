package phases

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
)

// commandTimeout bounds one command of the server's program, which normally takes milliseconds.
const commandTimeout = time.Minute

// program runs commands of the server under test.
type program struct {
	path   string
	env    []string // selects the database
	dir    string   // the working directory
	beside lab.Node // on whose host it runs; nil for this one
}

// run runs a command and returns what it prints on stdout.
func (p program) run(ctx context.Context, stdin io.Reader, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, fmt.Errorf("no result within %v", commandTimeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, p.path, args...)
	cmd.Env, cmd.Dir, cmd.Stdin = p.env, p.dir, stdin
	defer procs.Tie(cmd)()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	run := cmd.Run
	if p.beside != nil {
		run = func() error { return p.beside.Run(ctx, cmd) }
	}
	if err := run(); err != nil {
		err = errors.Join(context.Cause(ctx), err)
		return stdout.Bytes(), fmt.Errorf("ai-memory %s: %w: %s", commandName(args), err, strings.TrimSpace(stderr.String()))
	}
	return stdout.Bytes(), nil
}

// query runs a command with JSON output and reads that.
func (p program) query(ctx context.Context, into any, args ...string) error {
	text, err := p.run(ctx, nil, append([]string{"--json"}, args...)...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("ai-memory %s: read its output: %w", commandName(args), err)
	}
	return nil
}

// commandName returns the first argument that is no flag.
func commandName(args []string) string {
	for _, arg := range args {
		if !strings.HasPrefix(arg, "-") {
			return arg
		}
	}
	return strings.Join(args, " ")
}
