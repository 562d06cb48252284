package crashcommand

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/workcopy"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
)

// changes has the contents that differ from the user's files, by name.
type changes = map[string]workcopy.Content

// place keeps the changes of a command from the user's files. It is an overlay or a copy. Its methods take the user's paths.
type place interface {
	// reset discards all changes.
	reset() error
	// current returns the path at which a command finds a file, and original the one at which the user's file can be read.
	current(path string) string
	original(path string) string
	// usersPath reverses current. It returns false for a file outside the place.
	usersPath(current string) (path string, isInside bool)
	// adapt gives the paths in an argument or a variable their form for a command. restore reverses that in a message.
	adapt(text string) string
	restore(text string) string

	// old returns the user's content, and changes all others that a function selects, by path.
	old(path string) workcopy.Content
	changes(isWanted func(path string) bool) (changes, error)
	// newModels returns a disk model for each file system, by its top folder.
	newModels() map[string]*durable.Model

	// prepare precedes each change. It returns the error that only the user's file systems would give.
	prepare(a *filecall.Access) syscall.Errno
	// splits reports whether only the place has put two paths on different file systems.
	splits(from, to string) bool
	// finish follows each run. It returns errAdapted if the run was not like one on the user's files, and the next will be closer.
	finish(stopped []confine.Violation) error
}

var errAdapted = errors.New("the overlay cannot show the files as they are; try --no-overlay")

// workspace runs a command and its check in a place. Their paths are the same in each run, because programs store them.
type workspace struct {
	place
	scope
	supervisor *confine.Supervisor
	gateway    *gateway // nil without a cluster
	redactor   *secret.Redactor

	command, check confine.Command
}

// newWorkspace takes over the temporary folder of this process.
func newWorkspace(t Task) (w *workspace, err error) {
	root := os.TempDir()
	input := os.DevNull
	if len(t.Input) > 0 {
		input = filepath.Join(root, inputFile)
		if err := os.WriteFile(input, t.Input, 0o400); err != nil {
			return nil, err
		}
	}
	script := stopAtFailedLine(t.Check)
	w = &workspace{scope: scope{project: t.Source, allowed: t.Allowed}, redactor: t.redactor()}
	if home := t.Env.Get("HOME"); filepath.IsAbs(home) && Resolve(home) != "/" {
		w.home = Resolve(home)
	}
	setUp := w.useOverlay
	if t.needsCopy() {
		setUp = w.useCopy
	}
	border, own, err := setUp(t, root)
	if err != nil {
		return nil, err
	}
	w.ignored = slices.Concat(each.Map(t.Ignored, w.patternsOf)...)
	border.Allowed = slices.Concat(t.AllowedServers, t.Allowed) // a socket may appear only later
	if t.Cluster != nil {
		if w.gateway, err = newGateway(*t.Cluster); err != nil {
			return nil, err
		}
		border.Gateway = w.gateway
		own = append(own, t.Cluster.Env...)
	}
	env := withVariables(each.Map(t.Env, w.adapt), own)
	dir := w.current(t.Source)
	w.check = confine.Command{Args: []string{"/bin/sh", "-c", w.adapt(script)}, Env: env, Dir: dir, Input: os.DevNull}
	w.command = confine.Command{Args: each.Map(t.Command, w.adapt), Env: env, Dir: dir, Input: input}
	w.supervisor, err = confine.New(border)
	return w, err
}

const cacheVariable = "XDG_CACHE_HOME"

func tempVariables(dir string) []string {
	return []string{"TMPDIR=" + dir, "TMP=" + dir, "TEMP=" + dir}
}

// withVariables also turns off two side jobs of runtimes, whose calls would take the points of the command's own.
func withVariables(user, own []string) []string {
	own = append(own, "PYTHONDONTWRITEBYTECODE=1", "npm_config_update_notifier=false")
	user = slices.DeleteFunc(user, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == SucceededVariable || slices.ContainsFunc(own, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	})
	return slices.Clip(append(user, own...))
}

// forReport takes a line of a command's output.
func (w *workspace) forReport(line string) string { return w.redactor.Text(w.restore(line)) }

// locate returns the name and the role of a path that a command uses.
func (w *workspace) locate(current string) (string, role) {
	path, isInside := w.usersPath(current)
	if !isInside {
		return w.restore(current), untracked
	}
	return w.nameOf(path), w.roleOf(path)
}

func (w *workspace) currentPath(name string) string { return w.current(w.pathOf(name)) }

func (w *workspace) oldContent(name string) workcopy.Content { return w.old(w.pathOf(name)) }

// hasOld reports whether the user has a file or a link with a name. It reads no content.
func (w *workspace) hasOld(name string) bool {
	info, err := os.Lstat(w.original(w.pathOf(name)))
	return err == nil && !info.IsDir()
}

// judgedChanges leaves out the caches within the project. Only a second run judges them.
func (w *workspace) judgedChanges() (changes, error) {
	isCache := map[string]bool{}
	byPath, err := w.changes(func(path string) bool { return w.isJudged(path, isCache) })
	byName := changes{}
	for path, content := range byPath {
		byName[w.nameOf(path)] = content
	}
	return byName, err
}

func (w *workspace) isJudged(path string, isCache map[string]bool) bool {
	return w.roleOf(path) == judged && !w.isInCache(filepath.Dir(path), isCache)
}

// isInCache goes by the tag of https://bford.info/cachedir, as in Cargo's target. Virtual environments have it too, but are no caches.
func (w *workspace) isInCache(dir string, known map[string]bool) bool {
	if dir == w.project || !confine.Contains(w.project, dir) {
		return false
	}
	if _, isKnown := known[dir]; !isKnown {
		has := func(name string) bool {
			return exists(w.current(filepath.Join(dir, name))) || exists(w.original(filepath.Join(dir, name)))
		}
		known[dir] = cmp.Or(filepath.Base(dir) == "__pycache__", has("CACHEDIR.TAG") && !has("pyvenv.cfg"), w.isInCache(filepath.Dir(dir), known))
	}
	return known[dir]
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
