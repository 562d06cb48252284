package image

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"chaosctl/internal/input/userpath"
)

// responseTimeout bounds the wait for the first response of an engine or a registry.
const responseTimeout = 30 * time.Second

// IsArchive reports whether a name is that of a tar file.
func IsArchive(text string) bool {
	return slices.ContainsFunc([]string{".tar", ".tar.gz", ".tgz"}, func(suffix string) bool { return strings.HasSuffix(text, suffix) })
}

// IsPath reports whether a name is that of a file or a folder.
func IsPath(text string) bool { return strings.IndexAny(text, "./~") == 0 || IsArchive(text) }

// CheckName returns an error if no image can have the name.
func CheckName(text string) error {
	if _, err := name.ParseReference(text); !IsPath(text) && (err != nil || strings.HasPrefix(text, "-")) {
		return fmt.Errorf("%q names no image: write it in lower case as REGISTRY/NAME:TAG, or as a path such as ./app.tar", text)
	}
	return nil
}

// Repository returns a name without its tag and digest, or the last element of a path.
func Repository(text string) string {
	if reference, err := name.ParseReference(text); err == nil && !IsPath(text) {
		return reference.Context().Name()
	}
	return filepath.Base(text)
}

// find returns the image of a name. Like docker run, it prefers a local one. It returns nil if it has set the ID of a cached image.
func (c Cache) find(ctx context.Context, p *Pin, folder string) (v1.Image, error) {
	if err := CheckName(p.Name); err != nil {
		return nil, err
	}
	if IsPath(p.Name) {
		path, err := userpath.Expand(p.Name)
		if err != nil {
			return nil, err
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(folder, path)
		}
		return c.fromPath(ctx, path)
	}
	for _, engine := range []string{"docker", "podman"} {
		if p.Digest != "" { // it came from a registry
			break
		}
		if id, ok := inspect(ctx, engine, p.Name); ok && c.has(Pin{ID: id}) {
			p.ID = id
			return nil, nil
		} else if ok {
			return c.fromEngine(ctx, engine, p.Name)
		}
	}
	if strings.HasPrefix(p.Name, "sha256:") {
		return nil, errors.New("not found in Docker or Podman")
	}
	return fromRegistry(ctx, p)
}

func engineCommand(ctx context.Context, engine string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, engine, args...)
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}, time.Second
	return cmd
}

// inspect reports whether an engine is installed, runs, and has an image.
func inspect(ctx context.Context, engine, image string) (v1.Hash, bool) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	output, err := engineCommand(ctx, engine, "image", "inspect", "--format", "{{.Id}}", image).Output()
	id, invalid := v1.NewHash("sha256:" + strings.TrimPrefix(strings.TrimSpace(string(output)), "sha256:"))
	return id, err == nil && invalid == nil
}

func (c Cache) fromEngine(ctx context.Context, engine, image string) (v1.Image, error) {
	if !strings.ContainsAny(filepath.Base(image), ":@") && strings.Trim(image, "0123456789abcdef") != "" {
		image += ":latest" // Docker would save all tags
	}
	file, err := os.Create(c.unfinished("saved.tar"))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	progress := &meter{out: c.Progress, left: c.limit.bytes}
	progress.begin(fmt.Sprintf("Reading %s from %s", image, engine))
	var stderr strings.Builder
	cmd := engineCommand(ctx, engine, "save", image)
	cmd.Stdout, cmd.Stderr = io.MultiWriter(progress, file), &stderr
	if err := cmd.Run(); progress.left < 0 {
		return nil, tooLarge()
	} else if err != nil {
		return nil, fmt.Errorf("%s save: %w: %s", engine, err, &stderr)
	}
	return c.fromPath(ctx, file.Name())
}

func fromRegistry(ctx context.Context, p *Pin) (v1.Image, error) {
	reference, err := name.ParseReference(p.Name)
	if err != nil {
		return nil, err
	}
	if p.Digest != "" {
		reference = reference.Context().Digest(p.Digest)
	}
	connections := remote.DefaultTransport.(*http.Transport).Clone()
	connections.ResponseHeaderTimeout, connections.DisableKeepAlives = responseTimeout, true
	found, err := remote.Get(reference, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithTransport(connections))
	if err != nil {
		return nil, explainRegistry(reference.Context().RegistryStr(), err)
	}
	if p.Digest = found.Digest.String(); !found.MediaType.IsIndex() {
		return found.Image()
	}
	index, err := found.ImageIndex()
	if err != nil {
		return nil, err
	}
	return fromIndex(index, maxIndexDepth)
}

func (c Cache) fromPath(ctx context.Context, path string) (v1.Image, error) {
	const unknown = "it is neither a whole archive of docker save nor an OCI layout: %w"
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, errors.Unwrap(err))
	}
	if info.Mode().IsRegular() {
		open := func() (io.ReadCloser, error) { return openArchive(path) }
		if saved, err := tarball.LoadManifest(open); len(saved) > 1 {
			return nil, fmt.Errorf("the archive has %d images: save only one", len(saved))
		} else if err == nil {
			return tarball.Image(open, nil)
		}
		if err := c.extract(ctx, path, c.unfinished("layout")); err != nil {
			return nil, fmt.Errorf(unknown, err)
		}
		path = c.unfinished("layout")
	}
	index, err := layout.ImageIndexFromPath(path)
	if err != nil {
		return nil, fmt.Errorf(unknown, errors.New("it has no index.json"))
	}
	return fromIndex(index, maxIndexDepth)
}

func (c Cache) extract(ctx context.Context, path, dir string) error {
	archive, err := openArchive(path)
	if err != nil {
		return err
	}
	defer archive.Close()
	tree, err := newUnpacker(dir, c.limit)
	if err != nil {
		return err
	}
	tree.skipsLinks = true // the reader of a layout would follow them
	return tree.apply(ctx, archive)
}

// openArchive opens a file that may be compressed with gzip.
func openArchive(path string) (io.ReadCloser, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if content, err := gzip.NewReader(bufio.NewReader(file)); err == nil {
		return struct {
			io.Reader
			io.Closer
		}{content, file}, nil
	}
	_, err = file.Seek(0, io.SeekStart)
	return file, err
}

const maxIndexDepth = 4

// fromIndex returns the image for this host.
func fromIndex(index v1.ImageIndex, depth int) (v1.Image, error) {
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	var others []string
	suitable := slices.DeleteFunc(slices.Clone(manifest.Manifests), func(d v1.Descriptor) bool {
		isOther := d.Platform != nil && (d.Platform.OS != "linux" || d.Platform.Architecture != runtime.GOARCH)
		if isOther && d.Platform.OS != "unknown" { // else it is an attestation
			others = append(others, d.Platform.String())
		}
		return isOther
	})
	const tag = "org.opencontainers.image.ref.name"
	isAnother := func(d v1.Descriptor) bool { // unlike a variant for newer CPUs
		return d.Digest != suitable[0].Digest && (d.Platform == nil || d.Annotations[tag] != suitable[0].Annotations[tag])
	}
	switch {
	case len(suitable) == 0 && len(others) > 0:
		return nil, wrongPlatform(others...)
	case len(suitable) == 0 || depth == 0:
		return nil, errors.New("its index lists no image")
	case slices.ContainsFunc(suitable, isAnother):
		return nil, fmt.Errorf("its index lists %d images: save only one", len(suitable))
	case !suitable[0].MediaType.IsIndex():
		return index.Image(suitable[0].Digest)
	}
	if index, err = index.ImageIndex(suitable[0].Digest); err != nil {
		return nil, err
	}
	return fromIndex(index, depth-1)
}
