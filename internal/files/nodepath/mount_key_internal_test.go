package nodepath

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCacheAgreesWithTheTableOfMounts(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/proc", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	f := Finder{Dir: dir}
	points := map[string]bool{}
	for _, path := range []string{
		"/", "/missing/a/b", "/proc", "/proc/self/stat", "/proc/../missing", "/dev/null/a", "/dev/shm/missing", dir, dir + "/link/stat",
	} {
		want := f.mountOf(os.Getpid(), path)
		points[want.point] = true
		if got := f.cachedMountOf(os.Getpid(), path); got != want {
			t.Errorf("%s: got %+v, want %+v", path, got, want)
		}
	}
	if len(f.byKey) != len(points) {
		t.Errorf("the cache has %v, want one entry for each of %v", f.byKey, points)
	}
}
