package container

import (
	"os"
	"path/filepath"

	"chaosctl/internal/files/nodepath"
)

// ReadFile returns a file that the container gets from its image, a bind mount, an inline mount or its own folder. It does not show
// what the container has written to the first two. No link leads out of a mount.
func (t Task) ReadFile(path string) ([]byte, error) {
	path = filepath.Join("/", path)
	own := OwnDir(t.Disk)
	innermost := Mount{Kind: Bind, Source: filepath.Join(t.Image, RootFolder), Target: "/"}
	for _, m := range append([]Mount{{Kind: Bind, Source: own, Target: own}}, t.Mounts...) {
		if _, isBelow := nodepath.Below(m.Target, path); isBelow && len(m.Target) > len(innermost.Target) {
			innermost = m
		}
	}
	switch innermost.Kind {
	case Inline:
		return []byte(innermost.File.Content), nil
	case Bind:
		relative, _ := nodepath.Below(innermost.Target, path)
		source, err := nodepath.InRoot(filepath.Join(innermost.Source, innermost.Path), relative)
		if err != nil {
			return nil, err
		}
		return os.ReadFile(source)
	}
	return nil, os.ErrNotExist
}
