package fleet

import (
	"archive/tar"
	"cmp"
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

	"chaosctl/cluster/process/image"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/input/secret"
	"chaosctl/runner"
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

	entries []filetree.Entry
	secrets secret.Sources
}

// listFiles returns everything that a plan needs on another host.
func listFiles(p *runner.Plan, executable string) ([]file, error) {
	programs, folders, texts := []string{executable}, []string{p.Folder}, p.Definition+"\n"+p.Compose
	if p.Service.Program != "" {
		programs = append(programs, p.Binary)
	}
	if p.NextBinary != "" {
		programs = append(programs, p.NextBinary)
	}
	for _, pin := range p.Images { // so workers need neither the registry nor a login
		layers, err := image.UserCache().Files(pin)
		if err != nil {
			return nil, err
		}
		programs = append(programs, layers...)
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
		f := file{Path: path, IsFolder: true, secrets: p.AllSources()}
		if err := f.list(texts); err != nil {
			return nil, fmt.Errorf("cannot send the folder %s to the workers: %w", path, err)
		}
		files = append(files, f)
	}
	return files, nil
}

// list finds the entries of a folder.
func (f *file) list(descriptions string) (err error) {
	f.entries, f.Size, err = filetree.Selection{
		MaxBytes: maxFolderBytes, MaxEntries: maxFolderEntries, Stat: statForWorker, Secrets: f.secrets,
		IsNamed: func(base string) bool { return isNamed(base, descriptions) },
	}.List(f.Path, ".")
	if errors.Is(err, filetree.ErrTooLarge) {
		return fmt.Errorf("%w: move what the campaign needs into a folder of its own", err)
	}
	return err
}

func isNamed(name, text string) bool {
	return regexp.MustCompile(`(^|[\s/"'=\[,])` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `($|[\s/"'\],;])`).MatchString(text)
}

// statForWorker keeps a link if it works the same on the worker: if it is broken, stays in the folder or leads to an installed file.
// Otherwise its target takes its place.
func statForWorker(path, name string) (fs.FileInfo, error) {
	target, _ := os.Readlink(path) // without a link, both results are the same
	isInside := !filepath.IsAbs(target) && filepath.IsLocal(filepath.Join(filepath.Dir(name), target))
	if info, err := os.Stat(path); err == nil && !isInside && !isInstalled(target) {
		return info, nil
	}
	return os.Lstat(path)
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
		if err := writeEntry(archive, filepath.Join(f.Path, e.Name), e); err != nil {
			return err
		}
	}
	return archive.Close()
}

func writeEntry(archive *tar.Writer, path string, e filetree.Entry) error {
	if e.Info.IsDir() {
		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: e.Name})
	}
	if !e.Info.Mode().IsRegular() {
		target, err := os.Readlink(path)
		return cmp.Or(err, archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: e.Name, Linkname: target}))
	}
	content, err := os.Open(path)
	if err != nil {
		return err
	}
	defer content.Close()
	info, err := content.Stat() // it may be the log of this campaign, which grows
	if err == nil {
		err = archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: e.Name, Size: info.Size(), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()})
	}
	if err == nil {
		_, err = io.CopyN(archive, content, info.Size())
	}
	if errors.Is(err, io.EOF) { // it must not look like the end of the archive
		return fmt.Errorf("%s has changed meanwhile", path)
	}
	return err
}
