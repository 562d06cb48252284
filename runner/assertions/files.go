package assertions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/runas"
)

// fileSystem reaches the files on the host of a node.
type fileSystem interface {
	// prepare lets a command take a further variable and write a file. Only for another user does it create the file.
	prepare(cmd *exec.Cmd, path string) error
	// sizes returns 0 for a missing file.
	sizes(ctx context.Context, paths []string) ([]int64, error)
	read(ctx context.Context, path string, offset, length int64, to io.Writer) error
}

func changesUser(cmd *exec.Cmd) bool {
	return cmd.SysProcAttr != nil && cmd.SysProcAttr.Credential != nil
}

type localFiles struct{}

func (localFiles) prepare(cmd *exec.Cmd, path string) error {
	if cmd.Env == nil {
		cmd.Env = cmd.Environ()
	}
	_ = os.Remove(path) // a killed campaign may have left it
	if !changesUser(cmd) {
		return nil
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return err
	}
	return os.Lchown(path, runas.HostUID(cmd.SysProcAttr), -1)
}

func (localFiles) sizes(_ context.Context, paths []string) ([]int64, error) {
	sizes := make([]int64, len(paths))
	for i, path := range paths {
		switch info, err := os.Lstat(path); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case !info.Mode().IsRegular():
			return nil, fmt.Errorf("%s is not a regular file", path)
		default:
			sizes[i] = info.Size()
		}
	}
	return sizes, nil
}

func (localFiles) read(_ context.Context, path string, offset, length int64, to io.Writer) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(to, io.NewSectionReader(file, offset, length))
	return err
}

// remoteFiles runs commands beside a node. The lab translates the paths in their arguments.
type remoteFiles struct{ node lab.Node }

const commandTimeout = 30 * time.Second

func (r remoteFiles) run(ctx context.Context, stdout io.Writer, script string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	args = append([]string{"sh", "-c", script, "sh"}, args...)
	return r.node.Run(ctx, &exec.Cmd{Path: "/bin/sh", Args: args, Dir: "/", Stdout: cmp.Or(stdout, io.Discard), Stderr: io.Discard})
}

func (r remoteFiles) prepare(cmd *exec.Cmd, path string) error {
	if !changesUser(cmd) {
		return nil
	}
	user := fmt.Sprint(cmd.SysProcAttr.Credential.Uid)
	for _, entry := range cmd.Env { // see cluster.NodeConfig.Remote
		if name, isUser := strings.CutPrefix(entry, "USER="); isUser {
			user = name
			break
		}
	}
	// The start of the node explains an unknown user better.
	return r.run(context.Background(), nil, `umask 077; : >"$1"; chown -- "$2" "$1" || true`, path, user)
}

func (r remoteFiles) sizes(ctx context.Context, paths []string) ([]int64, error) {
	var out strings.Builder
	if err := r.run(ctx, &out, `for f; do if [ -f "$f" ] && [ -s "$f" ]; then wc -c <"$f"; else echo 0; fi; done`, paths...); err != nil {
		return nil, err
	}
	sizes, numbers := make([]int64, len(paths)), strings.NewReader(out.String())
	for i := range sizes {
		if _, err := fmt.Fscan(numbers, &sizes[i]); err != nil {
			return nil, fmt.Errorf("measure the files: %w", err)
		}
	}
	return sizes, nil
}

func (r remoteFiles) read(ctx context.Context, path string, offset, length int64, to io.Writer) error {
	return r.run(ctx, to, fmt.Sprintf(`tail -c +%d "$1" | head -c %d`, offset+1, length), path)
}
