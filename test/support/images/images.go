// Package images builds container images from the files of this host, so that tests need no registry.
package images

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Image describes an image with one layer. It also gets /tmp, the users root and nobody, and the shared libraries of its files.
type Image struct {
	Tag      string            // by default localhost/test:latest
	Programs []string          // each a name in the PATH, a path, or SOURCE:TARGET
	Copy     []string          // files and folders, each a path or SOURCE:TARGET; links to files become files
	Files    map[string]string // executable files by their paths
	Dirs     map[string]int    // the owners of folders
	Config   v1.Config
}

// Write stores the image as docker save does.
func (i Image) Write(path string) error {
	tag, err := name.NewTag(cmp.Or(i.Tag, "localhost/test:latest"))
	if err != nil {
		return err
	}
	built, err := i.Build()
	if err != nil {
		return err
	}
	return tarball.WriteToFile(path, tag, built)
}

// Build returns the image.
func (i Image) Build() (v1.Image, error) {
	t := newTree()
	for n, pair := range slices.Concat(i.Programs, i.Copy) {
		source, target, _ := strings.Cut(pair, ":")
		var err error
		if n < len(i.Programs) {
			source, err = exec.LookPath(source)
		}
		if err == nil {
			err = t.copy(source, cmp.Or(target, source))
		}
		if err != nil {
			return nil, err
		}
	}
	if err := t.addLibraries(); err != nil {
		return nil, err
	}
	for path, text := range i.Files {
		t.add(path, tar.Header{Mode: 0o755}, []byte(text))
	}
	for path, owner := range i.Dirs {
		t.add(path, tar.Header{Typeflag: tar.TypeDir, Mode: 0o755, Uid: owner, Gid: owner}, nil)
	}
	layer, err := t.archive()
	if err != nil {
		return nil, err
	}
	return FromLayers(i.Config, layer)
}

// FromLayers returns an image for this host, given the tar archives of its layers.
func FromLayers(config v1.Config, layers ...[]byte) (v1.Image, error) {
	built, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: runtime.GOARCH, Config: config, RootFS: v1.RootFS{Type: "layers"}})
	for _, layer := range layers {
		if err == nil {
			built, err = mutate.AppendLayers(built, static.NewLayer(layer, types.DockerUncompressedLayer))
		}
	}
	return built, err
}

type entry struct {
	header  tar.Header
	content []byte
}

type tree struct {
	entries  map[string]entry
	binaries []string // on the host
}

func newTree() *tree {
	t := &tree{entries: map[string]entry{}}
	for _, dir := range []string{"bin", "sbin", "lib", "lib64"} {
		t.add("usr/"+dir, tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}, nil)
		t.add(dir, tar.Header{Typeflag: tar.TypeSymlink, Linkname: "usr/" + dir}, nil)
	}
	t.add("tmp", tar.Header{Typeflag: tar.TypeDir, Mode: 0o1777}, nil)
	t.add("root", tar.Header{Typeflag: tar.TypeDir, Mode: 0o700}, nil)
	t.add("etc/passwd", tar.Header{Mode: 0o644}, []byte("root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n"))
	t.add("etc/group", tar.Header{Mode: 0o644}, []byte("root:x:0:\nnogroup:x:65534:\n"))
	return t
}

func (t *tree) add(path string, header tar.Header, content []byte) {
	path = filepath.Join("/", path)[1:]
	if first, _, _ := strings.Cut(path, "/"); t.entries[first].header.Linkname == "usr/"+first {
		path = "usr/" + path
	}
	if parent := filepath.Dir(path); parent != "." && t.entries[parent].header.Name == "" {
		t.add(parent, tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}, nil)
	}
	header.Name, header.Size = cmp.Or(path, "."), int64(len(content))
	t.entries[path] = entry{header, content}
}

func (t *tree) copy(source, target string) error {
	source, err := filepath.EvalSymlinks(source)
	if err != nil {
		return err
	}
	return filepath.WalkDir(source, func(path string, found fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		relative, _ := filepath.Rel(source, path) // it is below the source
		to := filepath.Join(target, relative)
		switch info, _ := os.Stat(path); {
		case found.IsDir():
			t.add(to, tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}, nil)
		case info != nil && info.Mode().IsRegular():
			content, err := os.ReadFile(path)
			if bytes.HasPrefix(content, []byte("\x7fELF")) {
				t.binaries = append(t.binaries, path)
			}
			t.add(to, tar.Header{Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}, content)
			return err
		case found.Type() == fs.ModeSymlink:
			link, err := os.Readlink(path)
			t.add(to, tar.Header{Typeflag: tar.TypeSymlink, Linkname: link}, nil)
			return err
		}
		return nil
	})
}

func (t *tree) addLibraries() error {
	output, err := exec.Command("ldd", t.binaries...).Output()
	if _, hasRun := errors.AsType[*exec.ExitError](err); err != nil && !hasRun { // it fails for static programs
		return err
	}
	libraries := map[string]bool{"/etc/ld.so.cache": true} // it names those outside the usual folders, as of a newer compiler
	for _, match := range regexp.MustCompile(`\s(/\S+) \(0x`).FindAllStringSubmatch(string(output), -1) {
		libraries[match[1]] = true
	}
	for path := range libraries {
		if err := t.copy(path, path); err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) archive() ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, path := range slices.Sorted(maps.Keys(t.entries)) {
		e := t.entries[path]
		if err := w.WriteHeader(&e.header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}
