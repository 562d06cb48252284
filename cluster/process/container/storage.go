package container

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/procs"
)

// folderName names the folder of a Volume, or that with the changes of a Bind. It is equal for all containers that share it.
func (m Mount) folderName() string {
	target := url.PathEscape(filepath.Join("/", m.Target)[1:])
	switch {
	case m.Kind == Bind && m.Home != "":
		return "bind-" + shortHash(m.Source)
	case m.Kind == Bind:
		return "bind-" + target
	case m.Source != "":
		return "named-" + url.PathEscape(m.Source)
	}
	return "volume-" + target
}

func shortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

func (m Mount) homeBeside(disk string) string { return filepath.Join(filepath.Dir(disk), m.Home) }

// provide returns the path with the files of a Volume or a Bind. It creates them on first use.
func (m Mount) provide(own *disk, image string) (string, error) {
	home := own
	if m.Home != "" {
		var err error
		if home, err = openDisk(m.homeBeside(own.dir)); err != nil {
			return "", err
		}
		// Two containers must not create the same folder at once.
		lock := flock.New(filepath.Join(stateFolder, shortHash(home.path(m.folderName()))+".lock"))
		if err := lock.Lock(); err != nil {
			return "", err
		}
		defer func() { _ = lock.Close() }() // the exec that follows would release it too
		home.isShared = true
		home.binds = own.binds
	}
	path, err := m.provideWhole(home, image)
	if err == nil && m.Path != "" {
		path, err = home.subpath(path, m.Path)
	}
	if err == nil && home != own {
		err = home.syncNew()
	}
	return path, err
}

func (m Mount) provideWhole(home *disk, image string) (string, error) {
	if m.Kind == Bind {
		return home.copyOnWrite(m.Source, m.folderName())
	}
	seeds := m.Seeds
	if seeds == nil && !m.NoCopy {
		seeds = []Seed{{Image: image, Path: m.Target}}
	}
	dir := home.path(m.folderName())
	return dir, home.createVolume(dir, seeds)
}

// subpath returns a path in a folder, from which no link leads out. Like Docker, it creates a missing one as a folder.
func (d *disk) subpath(dir, relative string) (string, error) {
	path, err := nodepath.InRoot(dir, relative)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	d.isNew = true
	return path, makeDirs(path)
}

// copyOnWrite returns a path with the content of a folder or file of the user. Even a read-only mount needs it, because mount
// points may be created below it.
func (d *disk) copyOnWrite(source, name string) (string, error) {
	source = ResolveLinks(source)
	if known := d.binds[source]; known != "" {
		return known, nil
	}
	info, err := os.Stat(source)
	switch target := filepath.Join(bundle, name); {
	case errors.Is(err, os.ErrNotExist): // Docker would create an empty folder
		d.binds[source] = d.path(name)
		return d.binds[source], d.createVolume(d.path(name), nil)
	case err != nil:
		return "", err
	case info.IsDir():
		d.binds[source] = target
		return target, d.overlay(source, name, target)
	case info.Mode().IsRegular():
		d.binds[source] = filepath.Join(target, filepath.Base(source))
		return d.binds[source], d.overlay(filepath.Dir(source), name, target)
	case source == os.DevNull:
		return target, os.WriteFile(target, nil, 0o644)
	}
	return "", fmt.Errorf("%s is neither a folder nor a file", source)
}

// ResolveLinks resolves the part of an absolute path that exists.
func ResolveLinks(path string) string {
	resolved, _ := nodepath.InRoot("/", path) // a loop counts as a missing file
	return cmp.Or(resolved, path)
}

// createVolume gives a new volume the files and the owner of each seed, for as long as it is empty.
func (d *disk) createVolume(dir string, seeds []Seed) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	d.isNew = true
	unfinished, err := d.scratchFolder() // the node may be killed meanwhile
	if err := cmp.Or(err, os.Chmod(unfinished, 0o755)); err != nil {
		return err
	}
	for _, seed := range seeds {
		if err := seed.fill(unfinished); err != nil {
			return err
		}
	}
	if err := d.syncNew(); err != nil {
		return err
	}
	return os.Rename(unfinished, dir)
}

func (s Seed) fill(volume string) error {
	entries, err := os.ReadDir(volume)
	if err != nil || len(entries) > 0 {
		return err
	}
	source, err := nodepath.InRoot(filepath.Join("/", s.Image, RootFolder), s.Path)
	if info, _ := os.Stat(source); info == nil || !info.IsDir() {
		return err
	}
	args := []string{"-a"}
	if procs.HasOneUser() {
		args = append(args, "--no-preserve=ownership")
	}
	if output, err := exec.Command("cp", append(args, source+"/.", volume)...).CombinedOutput(); err != nil {
		return fmt.Errorf("copy its files: %w: %s", err, output)
	}
	return nil
}

// HasChanged reports whether a shared mount of the container on a disk was written to since a time. A new or removed name counts, too.
func (m Mount) HasChanged(disk string, since time.Time) (found bool) {
	dir := filepath.Join(m.homeBeside(disk), nodepath.MountPrefix+m.folderName(), m.Path)
	_ = filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error { // running nodes remove files
		found = err == nil && info.ModTime().After(since)
		if found {
			return filepath.SkipAll
		}
		return nil
	})
	return found
}
