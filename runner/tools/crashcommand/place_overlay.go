package crashcommand

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/workcopy"
	"chaosctl/internal/linux/overlay"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/tools/journal"
)

var errNoOverlay = errors.New("no overlay")

// overlayPlace shows a command the user's files at their real paths.
type overlayPlace struct {
	view    *overlay.View
	scope   *scope
	folders []string // that each run finds, although the user may lack them
	journal string   // of the sweep, if it lies in the project
	olds    changes
}

// useOverlay returns the border of the overlay, and the variables that a command needs there.
func (w *workspace) useOverlay(t Task, root string) (_ confine.Border, env []string, err error) {
	layers := filepath.Join(root, "layers")
	p := &overlayPlace{scope: &w.scope, olds: changes{}}
	if err = os.Mkdir(layers, 0o700); err == nil {
		p.view, err = overlay.New(layers)
	}
	if err == nil {
		err = p.view.Cover(t.Source)
	}
	if err != nil {
		return confine.Border{}, nil, fmt.Errorf("%w: %w", errNoOverlay, err)
	}
	w.place = p
	if confine.Contains(t.Source, t.Dir) {
		p.journal = filepath.Join(t.Dir, journal.File)
		p.olds[p.journal] = workcopy.Content{}
	}
	w.temp = t.usersTemp()
	w.otherTemps = each.Map([]string{w.temp, "/tmp", "/var/tmp", "/dev/shm", "/run/lock", "/run/user"}, Resolve)
	for _, path := range append([]string{cmp.Or(w.home, t.Source), w.temp}, t.Allowed...) {
		_ = p.view.Cover(path) // the border names a change of what stays uncovered
	}
	env = []string{"PWD=" + t.Source}
	if t.Alias != "" && Resolve(t.Alias) == t.Source {
		env = []string{"PWD=" + t.Alias}
	}
	if own := p.chooseTemp(root); own != "" {
		w.temp = own
		p.folders = append(p.folders, own)
	}
	env = append(env, tempVariables(w.temp)...)
	if t.Env.Get(cacheVariable) == "" {
		p.folders = append(p.folders, p.chooseCache())
		env = append(env, cacheVariable+"="+p.chooseCache())
	}
	isProtected := func(*unix.Stat_t) bool { return false }
	return confine.Border{Writable: t.Allowed, Protected: t.Source, IsProtected: isProtected, Overlay: p.view}, env, nil
}

// chooseTemp replaces the user's temporary folder if a rename from there into the project would fail only because of the overlay, or if
// that folder cannot be covered. Otherwise it returns "".
func (p *overlayPlace) chooseTemp(root string) string {
	project := p.scope.project
	if top := p.view.Root(project); top != project && p.splits(p.scope.temp, project) {
		return filepath.Join(top, ".chaosctl-tmp")
	}
	if p.view.Root(p.scope.temp) == "" && p.view.Cover(root) == nil {
		return filepath.Join(root, "tmp")
	}
	return ""
}

// chooseCache returns the usual folder of caches, if the user has a home for it.
func (p *overlayPlace) chooseCache() string {
	if home := p.scope.home; p.view.Root(home) != "" && unix.Access(home, unix.W_OK) == nil && home != p.scope.project {
		return filepath.Join(home, ".cache")
	}
	return filepath.Join(p.scope.temp, "chaosctl-cache")
}

func (p *overlayPlace) reset() error {
	if err := p.view.Reset(); err != nil {
		return err
	}
	if p.journal != "" { // it grows, so a command that reads the whole project would differ in each run
		_ = os.Remove(p.journal) // a full disk may have kept it from being created
	}
	for _, dir := range p.folders {
		if p.view.Discards(Resolve(dir)) {
			_ = os.MkdirAll(dir, 0o700) // the command reports a folder that it misses
		}
	}
	return nil
}

func (p *overlayPlace) current(path string) string  { return path }
func (p *overlayPlace) original(path string) string { return p.view.Real(path) }
func (p *overlayPlace) adapt(text string) string    { return text }
func (p *overlayPlace) restore(text string) string  { return text }

func (p *overlayPlace) usersPath(current string) (string, bool) {
	return current, p.view.Discards(current)
}

func (p *overlayPlace) old(path string) workcopy.Content {
	content, isKnown := p.olds[path]
	if !isKnown {
		content, _ = workcopy.Read(p.view.Real(path)) // a file that the user cannot read counts as new
		if content.Exists {
			p.olds[path] = content
		}
	}
	return content
}

func (p *overlayPlace) changes(isWanted func(string) bool) (changes, error) {
	all := changes{}
	for _, root := range p.view.Roots() {
		for _, path := range p.view.Touched(root) {
			if !isWanted(path) {
				continue
			}
			content, err := workcopy.Read(path)
			if err != nil {
				return nil, err
			}
			if content != p.old(path) {
				all[path] = content
			}
		}
	}
	return all, nil
}

func (p *overlayPlace) newModels() map[string]*durable.Model {
	models := map[string]*durable.Model{}
	for _, root := range p.view.Roots() {
		models[root] = durable.NewPartial(root, func() []string { return p.view.Touched(root) })
	}
	return models
}

// prepare moves the files of a call into the upper layer before the disk model notes their inodes.
func (p *overlayPlace) prepare(a *filecall.Access) syscall.Errno {
	for i, t := range a.Targets {
		switch a.Name {
		case filecall.Open, filecall.Truncate:
			if t.Is(unix.S_IFREG) && t.Stat.Nlink > 1 {
				p.view.KeepLinks(t.Path, p.scope.project)
			}
			p.view.CopyUp(t.Path)
		case filecall.Attributes:
			p.view.CopyUp(t.Path)
		case filecall.Rename, filecall.Link:
			if t.Is(unix.S_IFDIR) && a.Name == filecall.Rename {
				p.view.PrepareMove(t.Path)
			}
			if i == 0 {
				p.view.CopyUp(t.Path)
			}
			p.view.CopyUp(filepath.Dir(t.Path))
		case filecall.Create, filecall.Mkdir, filecall.Unlink:
			p.view.CopyUp(filepath.Dir(t.Path))
		}
	}
	return 0
}

func (p *overlayPlace) splits(from, to string) bool {
	return p.view.Root(from) != p.view.Root(to) && p.view.ShareMount(from, to)
}

func (p *overlayPlace) finish(stopped []confine.Violation) error {
	project := p.scope.project
	isExcluded := func(path string) bool {
		return !p.scope.isAllowed(path) || confine.Contains(path, project) || len(p.view.Links(path, project)) > 0
	}
	for _, path := range p.scope.allowed {
		for _, root := range p.view.Roots() {
			within := path
			if confine.Contains(path, root) {
				within = root
			} else if !confine.Contains(root, path) {
				continue
			}
			if err := p.view.Commit(within, isExcluded); err != nil {
				return err
			}
		}
	}
	for _, v := range stopped {
		if v.Path != "" {
			_ = p.view.Cover(v.Path) // the result names what stays stopped
		}
	}
	if p.view.IsStale() {
		return errAdapted
	}
	return nil
}
