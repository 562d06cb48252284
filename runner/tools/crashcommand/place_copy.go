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
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/files/workcopy"
)

// copyLimits ends the note on a sweep without an overlay.
const copyLimits = "it has another path and empty caches, and cannot show changes in the home folder, " +
	"or what a tool does whose files name the real path"

// copyPlace gives a command a copy of the project, an empty temporary folder and an empty cache.
type copyPlace struct {
	root        string // has all others, and loses power with them
	mirror      string // stands for / in the path of the copy
	temp, cache string
	project     string
	copy        *workcopy.Copy
	redirect    func(string) string
	isTempApart bool // the user's temporary folder is on another file system than the project
}

// useCopy returns the border of the copy, and the variables that a command needs there.
func (w *workspace) useCopy(t Task, root string) (_ confine.Border, env []string, err error) {
	p := &copyPlace{
		root: root, mirror: filepath.Join(root, "copy"), temp: filepath.Join(root, "tmp"), cache: filepath.Join(root, "cache"),
		project: t.Source, isTempApart: deviceOf(t.usersTemp()) != deviceOf(t.Source),
	}
	p.redirect = redirector(filepath.Join(p.mirror, t.Source), t.Source, cmp.Or(t.Alias, t.Source))
	snapshot, err := workcopy.List(t.Source, filepath.Dir(t.Dir))
	if err == nil {
		err = snapshot.Load(p.redirect)
	}
	if err == nil {
		p.copy, err = workcopy.NewCopy(snapshot, p.mirror)
	}
	if err != nil {
		return confine.Border{}, nil, fmt.Errorf("copy %s: %w", t.Source, err)
	}
	w.place = p
	w.temp = p.temp
	writable := []string{p.copy.Dir, p.temp, p.cache}
	for _, path := range t.Allowed {
		writable = append(writable, path, filepath.Join(p.mirror, path))
	}
	env = append(tempVariables(p.temp), "PWD="+p.copy.Dir, cacheVariable+"="+p.cache,
		// npm and the tools of Go keep caches elsewhere.
		"npm_config_cache="+filepath.Join(p.cache, "npm"), "TEST_TELEMETRY_DIR="+filepath.Join(p.cache, "go-telemetry"))
	return confine.Border{Writable: writable, Protected: t.Source, IsProtected: snapshot.HasInode}, env, nil
}

func deviceOf(path string) uint64 {
	var stat unix.Stat_t
	_ = unix.Stat(path, &stat) // the command reports a missing folder
	return stat.Dev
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

// reset also empties the cache, with which a later run could skip its work.
func (p *copyPlace) reset() error {
	if parent := filepath.Dir(p.copy.Dir); Resolve(parent) != parent { // a restore must not follow a link
		return errors.New("the command has replaced a folder above its copy")
	}
	err := p.copy.Restore()
	for _, dir := range []string{p.temp, p.cache} {
		err = errors.Join(err, filetree.Remove(dir), os.Mkdir(dir, 0o700))
	}
	if err != nil {
		return fmt.Errorf("restore the copy: %w", err)
	}
	return nil
}

func (p *copyPlace) current(path string) string {
	if confine.Contains(p.project, path) {
		return filepath.Join(p.mirror, path)
	}
	return path
}

func (p *copyPlace) usersPath(current string) (string, bool) {
	if confine.Contains(p.copy.Dir, current) {
		return strings.TrimPrefix(current, p.mirror), true
	}
	return current, confine.Contains(p.temp, current)
}

func (p *copyPlace) original(path string) string {
	if confine.Contains(p.temp, path) { // the user has no such files
		return ""
	}
	return path
}

func (p *copyPlace) adapt(text string) string   { return p.redirect(text) }
func (p *copyPlace) restore(text string) string { return strings.ReplaceAll(text, p.mirror+"/", "/") }

func (p *copyPlace) old(path string) workcopy.Content {
	return p.copy.Content(strings.TrimPrefix(path, p.project+"/"))
}

func (p *copyPlace) changes(isWanted func(string) bool) (changes, error) {
	byName, err := p.copy.Changes()
	all := changes{}
	for name, content := range byName {
		if path := filepath.Join(p.project, name); isWanted(path) {
			all[path] = content
		}
	}
	return all, err
}

func (p *copyPlace) newModels() map[string]*durable.Model {
	return map[string]*durable.Model{p.root: durable.New(p.root)}
}

func (p *copyPlace) prepare(a *filecall.Access) syscall.Errno {
	for _, t := range a.Targets {
		p.copy.Touch(&t.Stat)
	}
	if p.isTempApart && len(a.Targets) == 2 && confine.Contains(p.copy.Dir, a.Targets[0].Path) != confine.Contains(p.copy.Dir, a.Targets[1].Path) {
		return unix.EXDEV
	}
	return 0
}

func (p *copyPlace) splits(_, _ string) bool          { return false }
func (p *copyPlace) finish([]confine.Violation) error { return nil }
