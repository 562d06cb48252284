package fleet

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/textfile"

	"chaosctl/internal/runner"
)

// Limits of one folder that travels to the workers.
const (
	maxFolderBytes   = 1 << 30
	maxFolderEntries = 20_000
)

// file is a program or a folder that the workers need. A folder travels as a tar archive.
type file struct {
	Path     string `json:"path"` // on the coordinator
	IsFolder bool   `json:"is_folder"`
	Size     int64  `json:"size"`
	Object   string `json:"object"`
	SHA256   []byte `json:"sha256"`

	entries []entry
}

// entry is a part of a folder.
type entry struct {
	header *tar.Header
	path   string
}

// listFiles returns everything that a plan needs on another host.
func listFiles(p *runner.Plan, executable string) ([]file, error) {
	programs, folders, texts := []string{executable}, []string{p.Folder}, p.Definition
	if p.Service.Program != "" {
		programs = append(programs, p.Binary)
	}
	if p.NextBinary != "" {
		programs = append(programs, p.NextBinary)
	}
	for _, f := range p.FaultFiles {
		folders, texts = append(folders, f.Folder), texts+"\n"+f.Text
	}
	for _, plugin := range p.Plugins {
		if dir := filepath.Dir(plugin.Path); slices.Contains(filepath.SplitList(os.Getenv("PATH")), dir) {
			programs = append(programs, plugin.Path)
		} else { // with the modules that it imports
			folders = append(folders, dir)
		}
	}
	var files []file
	for _, path := range slices.Compact(slices.Sorted(slices.Values(programs))) {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		files = append(files, file{Path: path, Size: info.Size()})
	}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		if path == "" {
			continue
		}
		f := file{Path: path, IsFolder: true}
		if err := f.list(path, "", texts); err != nil {
			return nil, fmt.Errorf("cannot send the folder %s to the workers: %w", path, err)
		}
		files = append(files, f)
	}
	return files, nil
}

// list adds the entries of a folder. It leaves out campaigns, and private keys and hidden entries that no description names.
func (f *file) list(dir, prefix, descriptions string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		path, name := filepath.Join(dir, e.Name()), filepath.Join(prefix, e.Name())
		isInsideNamed := strings.HasPrefix(prefix, ".")
		if strings.HasPrefix(e.Name(), ".") && !isInsideNamed && !isNamed(e.Name(), descriptions) || e.IsDir() && isCampaign(path) {
			continue
		}
		header, err := headerOf(path, name)
		if err != nil {
			return err
		}
		if header == nil || header.Typeflag == tar.TypeReg && textfile.HasPrivateKey(path) && !isNamed(e.Name(), descriptions) {
			continue
		}
		f.entries, f.Size = append(f.entries, entry{header, path}), f.Size+header.Size
		if f.Size > maxFolderBytes || len(f.entries) > maxFolderEntries {
			return fmt.Errorf("it has more than %d MiB or %d files: move what the campaign needs into a folder of its own", maxFolderBytes>>20, maxFolderEntries)
		}
		if header.Typeflag == tar.TypeDir {
			if err := f.list(path, name, descriptions); err != nil {
				return err
			}
		}
	}
	return nil
}

func isNamed(name, text string) bool {
	return regexp.MustCompile(`(^|[\s/"'=\[,])` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `($|[\s/"'\],;])`).MatchString(text)
}

func isCampaign(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, "chaos-report.jsonl"))
	return err == nil
}

// headerOf returns nil for sockets, pipes and devices. A link stays one if it works on the worker, too: if it stays in the folder or
// leads to an installed file. Otherwise its target takes its place.
func headerOf(path, name string) (*tar.Header, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(path)
		if err != nil {
			return nil, err
		}
		isInside := !filepath.IsAbs(target) && filepath.IsLocal(filepath.Join(filepath.Dir(name), target))
		if info, err = os.Stat(path); err != nil || isInside || isInstalled(target) {
			return &tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target}, nil //nolint:nilerr // a broken link stays broken
		}
	}
	switch {
	case info.IsDir():
		return &tar.Header{Typeflag: tar.TypeDir, Name: name}, nil
	case info.Mode().IsRegular():
		return &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: info.Size(), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}, nil
	}
	return nil, nil
}

// isInstalled reports whether a path is in a folder that only the administrator of a host can change.
func isInstalled(path string) bool {
	return slices.ContainsFunc([]string{"/usr/", "/bin/", "/sbin/", "/lib/", "/etc/", "/opt/"}, func(dir string) bool {
		return strings.HasPrefix(filepath.Clean(path), dir)
	})
}

// send stores the files in the object store.
func (s *store) send(ctx context.Context, files []file) error {
	for i := range files {
		f := &files[i]
		f.Object = fmt.Sprintf("file-%d", i)
		content, err := f.open()
		if err == nil {
			hash := sha256.New()
			err = errors.Join(s.put(ctx, electionTimeout, f.Object, io.TeeReader(content, hash)), content.Close())
			f.SHA256 = hash.Sum(nil)
		}
		if err != nil {
			return fmt.Errorf("send %s: %w", f.Path, err)
		}
	}
	return nil
}

func (f *file) open() (io.ReadCloser, error) {
	if !f.IsFolder {
		return os.Open(f.Path)
	}
	out, in := io.Pipe()
	go func() { in.CloseWithError(f.pack(in)) }()
	return out, nil
}

func (f *file) pack(out io.Writer) error {
	archive := tar.NewWriter(out)
	for _, e := range f.entries {
		if err := e.write(archive); err != nil {
			return err
		}
	}
	return archive.Close()
}

func (e entry) write(archive *tar.Writer) error {
	if e.header.Typeflag != tar.TypeReg {
		return archive.WriteHeader(e.header)
	}
	content, err := os.Open(e.path)
	if err != nil {
		return err
	}
	defer content.Close()
	info, err := content.Stat() // it may be the log of this campaign, which grows
	if err == nil {
		e.header.Size = info.Size()
		err = archive.WriteHeader(e.header)
	}
	if err == nil {
		_, err = io.CopyN(archive, content, e.header.Size)
	}
	if errors.Is(err, io.EOF) { // it must not look like the end of the archive
		return fmt.Errorf("%s has changed meanwhile", e.path)
	}
	return err
}
