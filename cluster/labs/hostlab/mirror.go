package hostlab

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/internal/files/filetree"
)

const (
	// maxMirrored is the size above which an adapter sees the name and size of a node's file, but not its content.
	maxMirrored = 64 << 10
	// maxText is the size above which paths in a file are not translated.
	maxText = 4 << 20
)

// mirror is the state of a node's directory on this host.
type mirror struct {
	mu      sync.Mutex
	entries map[string]bool // that the host has too; true if only their size is here
	written []string        // files that the adapter has written
}

// inStep is the time of change of files that the host has too. Any write replaces it, however coarse the clock is.
func inStep() time.Time { return time.Unix(1, 0) }

// FetchFiles implements lab.Mirror.
func (n *node) FetchFiles(ctx context.Context) error { return n.fetch(ctx, 0) }

// fetch first sends what has changed here.
func (n *node) fetch(ctx context.Context, maxSize int64) error {
	if err := n.push(ctx); err != nil {
		return err
	}
	m, dir := &n.mirror, n.config.Dir
	m.mu.Lock()
	defer m.mu.Unlock()
	m.entries = map[string]bool{}
	err := os.RemoveAll(dir)
	if err == nil {
		err = n.Download(ctx, agent.Download{Dir: n.remoteDir, MaxSize: maxSize, Whole: m.written}, func(batch []filetree.Piece) error {
			for _, piece := range batch {
				m.entries[piece.Name] = piece.Hole > 0
			}
			return filetree.Unpack(dir, batch)
		})
	}
	if err == nil {
		err = filetree.Walk(os.DirFS(dir), func(path string, info fs.FileInfo) error { return markInStep(dir, path, info) })
	}
	if err != nil {
		m.entries = nil
		_ = os.RemoveAll(dir) // a part of a file must not reach the host as a change
		return fmt.Errorf("fetch the files of %s: %w", n.config.Label(), err)
	}
	return nil
}

func markInStep(dir, path string, info fs.FileInfo) error {
	if !info.Mode().IsRegular() {
		return nil
	}
	return os.Chtimes(filepath.Join(dir, path), time.Time{}, inStep())
}

// push sends the changes that the adapter has made to the directory.
func (n *node) push(ctx context.Context) error {
	m, dir := &n.mirror, n.config.Dir
	m.mu.Lock()
	defer m.mu.Unlock()
	tree, upload, found := os.DirFS(dir), n.Upload(ctx), map[string]bool{}
	changed := map[string]fs.FileInfo{}
	err := filetree.Walk(tree, func(path string, info fs.FileInfo) error {
		isHole, isKnown := m.entries[path]
		found[path] = isHole
		switch name := filepath.Join(n.remoteDir, path); {
		case path == ".", isKnown && (!info.Mode().IsRegular() || info.ModTime().Equal(inStep())):
			return nil
		case isHole:
			return fmt.Errorf("the adapter has changed %s, but sees only files up to %d KiB of a node on another host", path, maxMirrored>>10)
		case !info.Mode().IsRegular() || info.Size() > maxText:
			changed[path] = info
			return upload.AddEntry(tree, path, name, info)
		default:
			changed[path] = info
			return n.pushSmallFile(ctx, upload, filepath.Join(dir, path), name, info.Mode())
		}
	})
	for _, path := range slices.Sorted(maps.Keys(m.entries)) {
		if _, stays := found[path]; !stays && err == nil && path != "." {
			err = upload.Add(filetree.Piece{Name: filepath.Join(n.remoteDir, path), Remove: true})
		}
	}
	if err == nil {
		err = upload.Flush()
	}
	if err != nil {
		return fmt.Errorf("send the files of %s: %w", n.config.Label(), err)
	}
	m.entries = found
	for path, info := range changed {
		if info.Size() > maxMirrored && !slices.Contains(m.written, path) {
			m.written = append(m.written, path)
		}
		err = cmp.Or(err, markInStep(dir, path, info))
	}
	return err
}

// pushSmallFile translates the paths in a text, such as a configuration.
func (n *node) pushSmallFile(ctx context.Context, upload *filetree.Packer, path, name string, mode fs.FileMode) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text := string(content)
	if utf8.Valid(content) && !bytes.ContainsRune(content, 0) {
		if text, err = n.translate(ctx, text); err != nil {
			return err
		}
	}
	return upload.AddContent(filetree.Piece{Name: name, Mode: mode}, strings.NewReader(text))
}
