// Package image fetches container images from registries, engines and files, and unpacks them into a cache.
package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gofrs/flock"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/process/container"
	"chaosctl/internal/linux/subid"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
)

// Limits of all layers of an image together.
const (
	maxBytes   = 16 << 30
	maxEntries = 1_000_000
)

// Pin identifies the image for which a name stood.
type Pin struct {
	Name   string  `json:"name"`
	ID     v1.Hash `json:"id"`               // the digest of its configuration, which has those of its layers
	Digest string  `json:"digest,omitempty"` // of its manifest, if it came from a registry
}

// Cache is a folder with verified layers and unpacked images. Each appears there by a rename, so it is whole.
type Cache struct {
	Progress io.Writer
	Copies   map[string]string // files on this host, by the paths that Files has returned on another one

	dir   string
	limit budget
	ids   subid.Mapping // of the sandboxes that use its images
}

// UserCache returns the cache of the user.
func UserCache() Cache {
	ids, _ := subid.Find() // without them, all files belong to the user
	return Cache{Progress: io.Discard, dir: userenv.ImageCache(), limit: budget{maxBytes, maxEntries}, ids: ids}
}

// Dir returns the folder of an unpacked image, for a container.Task.
func (c Cache) Dir(p Pin) string {
	if c.ids.IsZero() {
		return filepath.Join(c.dir, "images", p.ID.Hex)
	}
	return filepath.Join(c.dir, "images-"+c.ids.String(), p.ID.Hex)
}

// Dirs returns the folders of some images in the cache of the user.
func Dirs(pins []Pin) []string {
	if len(pins) == 0 { // UserCache may start processes
		return nil
	}
	return each.Map(pins, UserCache().Dir)
}

func (c Cache) blob(digest v1.Hash) string { return filepath.Join(c.dir, "blobs", digest.Hex) }
func (c Cache) unfinished(name string) string {
	return filepath.Join(c.dir, "unfinished", name)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (c Cache) has(p Pin) bool { return exists(filepath.Join(c.Dir(p), container.ConfigFile)) }

// Files returns the files from which another cache can unpack an image.
func (c Cache) Files(p Pin) ([]string, error) {
	config, err := c.config(p.ID)
	if err != nil {
		return nil, err
	}
	paths := []string{c.blob(p.ID)}
	for _, layer := range config.RootFS.DiffIDs {
		paths = append(paths, c.blob(layer))
	}
	return paths, nil
}

// hasBlobs reports whether an image needs no source, as when it was unpacked for other ids.
func (c Cache) hasBlobs(p Pin) bool {
	paths, err := c.Files(p)
	return err == nil && !slices.ContainsFunc(paths, func(path string) bool { return !exists(path) })
}

func (c Cache) config(id v1.Hash) (*v1.ConfigFile, error) {
	text, err := os.ReadFile(c.blob(id))
	if err != nil {
		return nil, err
	}
	return v1.ParseConfigFile(bytes.NewReader(text))
}

// Fetch unpacks an image unless the cache has it, and completes its pin. If that has an ID, no other image is accepted. A path is
// relative to the folder.
func (c Cache) Fetch(ctx context.Context, p Pin, folder string) (Pin, error) {
	unlock, err := c.lock(ctx)
	if err != nil {
		return p, fmt.Errorf("cannot use the cache for images: %w: choose another folder with %s", err, userenv.ImageCacheVariable)
	}
	defer unlock()
	if c.has(p) {
		return p, nil
	}
	var source v1.Image
	if c.copyOf(p.ID) == "" && !c.hasBlobs(p) {
		wanted := p.ID
		if source, err = c.find(ctx, &p, folder); err == nil && source != nil {
			p.ID, err = source.ConfigName()
		}
		if err == nil && wanted.Hex != "" && p.ID != wanted {
			err = fmt.Errorf("it has changed since the campaign began: restore %v, or start a new campaign", wanted)
		}
	}
	if err == nil && !c.has(p) {
		err = c.add(ctx, p, source)
	}
	if err != nil {
		return p, &Error{p.Name, err}
	}
	return p, nil
}

// lock waits for other processes, and removes what a killed one has left.
func (c Cache) lock(ctx context.Context) (unlock func(), err error) {
	if strings.HasPrefix(c.dir, "/run/") {
		return nil, errors.New("the sandbox hides /run")
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return nil, err
	}
	if info, err := os.Lstat(c.dir); err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return nil, fmt.Errorf("%s belongs to another user", c.dir)
	}
	lock := flock.New(filepath.Join(c.dir, "lock"))
	if _, err := lock.TryLockContext(ctx, 20*time.Millisecond); err != nil {
		return nil, err
	}
	unlock = func() {
		os.RemoveAll(c.unfinished(""))
		_ = lock.Close()
	}
	err = os.RemoveAll(c.unfinished(""))
	for _, dir := range []string{c.unfinished(""), c.blob(v1.Hash{}), c.Dir(Pin{})} {
		err = errors.Join(err, os.MkdirAll(dir, 0o700)) // images have setuid programs, which other users must not reach
	}
	if err != nil {
		unlock()
	}
	return unlock, err
}

func (c Cache) copyOf(digest v1.Hash) string {
	for original, path := range c.Copies {
		if filepath.Base(original) == digest.Hex {
			return path
		}
	}
	return ""
}

// open reads the configuration or a layer of an image. Without a source, it reads a copy.
func (c Cache) open(p Pin, source v1.Image, digest v1.Hash) (io.ReadCloser, error) {
	switch {
	case source == nil:
		return os.Open(c.copyOf(digest))
	case digest == p.ID:
		text, err := source.RawConfigFile()
		return io.NopCloser(bytes.NewReader(text)), err
	}
	layer, err := source.LayerByDiffID(digest)
	if err != nil {
		return nil, err
	}
	return layer.Uncompressed()
}

func (c Cache) add(ctx context.Context, p Pin, source v1.Image) error {
	if err := c.store(ctx, p, source, p.ID, &meter{out: io.Discard, left: c.limit.bytes}); err != nil {
		return fmt.Errorf("its configuration: %w", err)
	}
	config, err := c.config(p.ID)
	if err != nil {
		return fmt.Errorf("its configuration: %w", err)
	}
	if platform := config.OS + "/" + config.Architecture; config.OS != "linux" || config.Architecture != runtime.GOARCH {
		return wrongPlatform(platform)
	}
	dir := c.unfinished("image")
	tree, err := newUnpacker(filepath.Join(dir, container.RootFolder), c.limit)
	if err != nil {
		return err
	}
	progress := &meter{out: c.Progress, left: c.limit.bytes}
	for i, layer := range config.RootFS.DiffIDs {
		which := fmt.Sprintf("layer %d of %d", i+1, len(config.RootFS.DiffIDs))
		progress.begin(fmt.Sprintf("Pulling %s: %s", p.Name, which))
		err := c.store(ctx, p, source, layer, progress)
		if err == nil {
			err = tree.applyVerified(ctx, c.blob(layer), layer)
		}
		if err != nil {
			if ctx.Err() == nil {
				os.Remove(c.blob(layer))
			}
			return fmt.Errorf("%s: %w", which, err)
		}
	}
	if !c.ids.IsZero() {
		if err := tree.owners.Store(dir); err != nil {
			return err
		}
	}
	if err := errors.Join(os.Link(c.blob(p.ID), filepath.Join(dir, container.ConfigFile)), syncAll(dir), subid.RemoveAll(c.Dir(p))); err != nil {
		return err
	}
	return os.Rename(dir, c.Dir(p))
}

// store adds a blob that the cache lacks.
func (c Cache) store(ctx context.Context, p Pin, source v1.Image, digest v1.Hash, progress *meter) error {
	if exists(c.blob(digest)) {
		return nil
	}
	content, err := c.open(p, source, digest)
	if err != nil {
		return err
	}
	defer content.Close()
	file, err := os.Create(c.unfinished("blob"))
	if err != nil {
		return err
	}
	defer file.Close()
	defer context.AfterFunc(ctx, func() { file.Close() })()
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(progress, file, hash), content); err != nil {
		return err
	}
	if err := errors.Join(verify(hash.Sum(nil), digest), file.Sync()); err != nil {
		return err
	}
	return os.Rename(file.Name(), c.blob(digest))
}

func verify(sum []byte, wanted v1.Hash) error {
	if fmt.Sprintf("%x", sum) != wanted.Hex {
		return fmt.Errorf("it is damaged: its content does not have the digest %v", wanted)
	}
	return nil
}

func syncAll(dir string) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()
	return unix.Syncfs(int(file.Fd()))
}

// meter limits the bytes of an image, and prints a line per second about them.
type meter struct {
	out        io.Writer
	label      string
	done, left int64
	printed    time.Time
}

func (m *meter) begin(label string) {
	m.label, m.done, m.printed = label, 0, time.Now()
	fmt.Fprintln(m.out, label)
}

func (m *meter) Write(content []byte) (int, error) {
	if m.left -= int64(len(content)); m.left < 0 {
		return 0, tooLarge()
	}
	if m.done += int64(len(content)); time.Since(m.printed) >= time.Second {
		m.printed = time.Now()
		fmt.Fprintf(m.out, "%s, %d MiB\n", m.label, m.done>>20)
	}
	return len(content), nil
}
