package crashcommand

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/sys/confine"
	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/filetree"
	"chaosctl/internal/sys/workcopy"
)

// workspace has the folders of a command. Their paths are the same in each run, because programs store them.
type workspace struct {
	root        string // has all others, and loses power with them
	mirror      string // stands for / in the path of the copy
	temp, cache string
	copy        *workcopy.Copy
	supervisor  *confine.Supervisor

	command, check confine.Command
}

// newWorkspace takes over the temporary folder of this process.
func newWorkspace(t Task) (*workspace, error) {
	root := os.TempDir()
	w := &workspace{root: root, mirror: filepath.Join(root, "copy"), temp: filepath.Join(root, "tmp"), cache: filepath.Join(root, "cache")}
	redirect := redirector(filepath.Join(w.mirror, t.Source), t.Source, cmp.Or(t.Alias, t.Source))
	snapshot, err := workcopy.List(t.Source, filepath.Dir(t.Dir))
	if err == nil {
		err = snapshot.Load(redirect)
	}
	if err == nil {
		w.copy, err = workcopy.NewCopy(snapshot, w.mirror)
	}
	if err != nil {
		return nil, fmt.Errorf("copy %s: %w", t.Source, err)
	}
	env := w.environment(each.Map(t.Env, redirect))
	w.check = confine.Command{Args: []string{"/bin/sh", "-c", redirect(t.Check)}, Env: env, Dir: w.copy.Dir, Input: os.DevNull}
	w.command = confine.Command{Args: each.Map(t.Command, redirect), Env: env, Dir: w.copy.Dir, Input: os.DevNull}
	if len(t.Input) > 0 {
		w.command.Input = filepath.Join(root, inputFile)
		if err := os.WriteFile(w.command.Input, t.Input, 0o400); err != nil {
			return nil, err
		}
	}
	writable := []string{w.copy.Dir, w.temp, w.cache}
	for _, path := range t.Allowed {
		writable = append(writable, path, filepath.Join(w.mirror, path))
	}
	w.supervisor, err = confine.New(confine.Border{Writable: writable, Protected: t.Source, IsProtected: snapshot.HasInode})
	return w, err
}

// redirector returns a function that replaces the paths of a folder in a text. For /src/app, it changes --out=/src/app/x and
// sqlite:////src/app/db, but neither /src/app2 nor /old/src/app.
func redirector(to string, from ...string) func(string) string {
	endsInName := regexp.MustCompile(`[\pL\pN_.~})-]$`)
	beginsInName := regexp.MustCompile(`^[\pL\pN_.~+@-]`)
	return func(text string) string {
		var result strings.Builder
		for at := 0; at < len(text); {
			i := slices.IndexFunc(from, func(path string) bool {
				rest, isPath := strings.CutPrefix(text[at:], path)
				return isPath && !endsInName.MatchString(text[:at]) && !beginsInName.MatchString(rest)
			})
			if i >= 0 {
				result.WriteString(to)
				at += len(from[i])
			} else {
				result.WriteByte(text[at])
				at++
			}
		}
		return result.String()
	}
}

func (w *workspace) environment(user []string) []string {
	own := []string{
		"PWD=" + w.copy.Dir, "TMPDIR=" + w.temp, "TMP=" + w.temp, "TEMP=" + w.temp, "XDG_CACHE_HOME=" + w.cache,
		// npm, Python and the tools of Go keep caches elsewhere.
		"npm_config_cache=" + filepath.Join(w.cache, "npm"), "npm_config_update_notifier=false",
		"PYTHONDONTWRITEBYTECODE=1", "TEST_TELEMETRY_DIR=" + filepath.Join(w.cache, "go-telemetry"),
	}
	user = slices.DeleteFunc(user, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == SucceededVariable || slices.ContainsFunc(own, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	})
	return slices.Clip(append(user, own...))
}

// reset also empties the cache, with which a later run could skip its work.
func (w *workspace) reset() error {
	if parent := filepath.Dir(w.copy.Dir); Resolve(parent) != parent { // a restore must not follow a link
		return errors.New("the command has replaced a folder above its copy")
	}
	err := w.copy.Restore()
	for _, dir := range []string{w.temp, w.cache} {
		err = errors.Join(err, filetree.Remove(dir), os.Mkdir(dir, 0o700))
	}
	if err != nil {
		return fmt.Errorf("restore the copy: %w", err)
	}
	return nil
}

// nameOf returns the name of a path in the copy or in the temporary folder, or "".
func (w *workspace) nameOf(path string) string {
	switch {
	case path == w.copy.Dir:
		return "."
	case confine.Contains(w.copy.Dir, path):
		return strings.TrimPrefix(path, w.copy.Dir+"/")
	case confine.Contains(w.temp, path):
		return "$TMPDIR" + strings.TrimPrefix(path, w.temp)
	}
	return ""
}

// original gives the paths in a text their usual form.
func (w *workspace) original(text string) string { return strings.ReplaceAll(text, w.mirror+"/", "/") }
