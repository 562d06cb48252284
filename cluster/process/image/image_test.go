package image

import (
	"archive/tar"
	"bytes"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"chaosctl/cluster/process/container"
	"chaosctl/test/support/images"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// imageOf takes layers with entries such as file=text, symlink>target and hardlink+target.
func imageOf(layers ...string) v1.Image {
	var archives [][]byte
	for _, layer := range layers {
		var out bytes.Buffer
		w := tar.NewWriter(&out)
		for entry := range strings.FieldsSeq(layer) {
			i := strings.IndexAny(entry, "=>+")
			h, rest := tar.Header{Name: entry[:i], Mode: 0o644}, entry[i+1:]
			if h.Typeflag = map[byte]byte{'>': tar.TypeSymlink, '+': tar.TypeLink}[entry[i]]; h.Typeflag != 0 {
				h.Linkname, rest = rest, ""
			}
			h.Size = int64(len(rest))
			check(w.WriteHeader(&h))
			must(io.WriteString(w, rest))
		}
		check(w.Close())
		archives = append(archives, out.Bytes())
	}
	return must(images.FromLayers(v1.Config{}, archives...))
}

func save(t *testing.T, image v1.Image) string {
	path := filepath.Join(t.TempDir(), "app.tar")
	check(tarball.WriteToFile(path, must(name.NewTag("localhost/app:1")), image))
	return path
}

func newCache(t *testing.T) Cache {
	return Cache{Progress: io.Discard, dir: t.TempDir(), limit: budget{1 << 16, 20}}
}

func filesIn(dir string) string {
	var files []string
	check(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			files = append(files, path[len(dir)+1:]+"="+string(must(os.ReadFile(path))))
		}
		return err
	}))
	return strings.Join(files, " ")
}

func wantFiles(t *testing.T, c Cache, p Pin, want string) Pin {
	t.Helper()
	p, err := c.Fetch(t.Context(), p, "")
	if err != nil {
		t.Fatal(err)
	}
	if got := filesIn(filepath.Join(c.Dir(p), container.RootFolder)); got != want {
		t.Errorf("%s has %q, want %q", p.Name, got, want)
	}
	return p
}

func wantError(t *testing.T, c Cache, p Pin, want string) {
	t.Helper()
	if _, err := c.Fetch(t.Context(), p, ""); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v, want one line with %q", err, want)
	}
	if left := filesIn(c.Dir(Pin{})); left != "" || exists(c.unfinished("")) {
		t.Errorf("the cache keeps a part of the image: %s", left)
	}
}

func TestLayersApplyInOrder(t *testing.T) {
	path := save(t, imageOf("a=old b+a gone=1 d/old=1 d/e/old=1 var/run>/run", "a=new .wh.gone= d/e/new=2 d/.wh..wh..opq= var/run/pid=3"))
	wantFiles(t, newCache(t), Pin{Name: path}, "a=new b=old d/e/new=2 run/pid=3")
}

func TestUnpackingStaysInItsFolder(t *testing.T) {
	for _, layer := range []string{
		"../keep=bad", "l>OUT l/keep=bad", "l>.. l/keep=bad", "l>OUT/keep l=bad", "l+../keep", "l>OUT h+l/keep", "l>OUT l/.wh.keep=",
		"l>OUT l/.wh..wh..opq=", ".wh...=", ".>OUT keep=bad", "l>l l/x=bad",
	} {
		outside := t.TempDir()
		check(os.WriteFile(outside+"/keep", []byte("good"), 0o600))
		content := must(must(imageOf(strings.ReplaceAll(layer, "OUT", outside)).Layers())[0].Uncompressed())
		must(newUnpacker(outside+"/root", budget{100, 10})).apply(t.Context(), content)
		if got := filesIn(outside); !strings.HasPrefix(got, "keep=good") || strings.Count(got, "good") != 1 {
			t.Errorf("%s: the files are %s", layer, got)
		}
	}
}

func TestBadImagesGetOneLine(t *testing.T) {
	damaged, other, text := save(t, imageOf("a=content")), t.TempDir(), t.TempDir()+"/text.tar"
	check(os.WriteFile(damaged, bytes.Replace(must(os.ReadFile(damaged)), []byte("content"), []byte("CONTENT"), 1), 0o600))
	check(os.WriteFile(text, []byte("text"), 0o600))
	check(must(layout.Write(other, empty.Index)).AppendImage(imageOf("a=1"), layout.WithPlatform(v1.Platform{OS: "linux", Architecture: "mips"})))
	for want, path := range map[string]string{
		"damaged": damaged, "linux/mips": other, "no such file": other + "/missing", "neither": text,
		"linux/s390x": save(t, must(mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: "s390x"}))),
		"GiB":         save(t, imageOf("a="+strings.Repeat("x", 1<<16))),
		"0 files":     save(t, imageOf(strings.Repeat("a= ", 21))),
	} {
		wantError(t, newCache(t), Pin{Name: path}, want)
	}
}

func TestLayoutAsFolderAndArchive(t *testing.T) {
	dir, archive := t.TempDir(), t.TempDir()+"/app.tgz"
	check(must(layout.Write(dir, empty.Index)).AppendImage(imageOf("a=1")))
	check(exec.Command("tar", "-czf", archive, "-C", dir, ".").Run())
	wantFiles(t, newCache(t), Pin{Name: dir}, "a=1")
	wantFiles(t, newCache(t), Pin{Name: archive}, "a=1")
}

func TestPinOutlivesItsFile(t *testing.T) {
	c, worker := newCache(t), newCache(t)
	pin := wantFiles(t, c, Pin{Name: save(t, imageOf("a=1"))}, "a=1")
	check(os.Rename(save(t, imageOf("a=2")), pin.Name))
	wantFiles(t, c, pin, "a=1")
	wantError(t, worker, pin, "has changed")
	worker.Copies = map[string]string{}
	for _, path := range must(c.Files(pin)) {
		worker.Copies[path] = path
	}
	wantFiles(t, worker, pin, "a=1")
}

// serve returns the address of a registry. It hides the user's engines and logins behind an empty folder.
func serve(t *testing.T, handler http.HandlerFunc) (address, dir string) {
	server, dir := httptest.NewServer(handler), t.TempDir()
	t.Cleanup(server.Close)
	for _, variable := range []string{"PATH", "HOME", "DOCKER_CONFIG"} {
		t.Setenv(variable, dir)
	}
	check(os.WriteFile(dir+"/config.json", []byte("{}"), 0o600))
	return server.Listener.Addr().String(), dir
}

func TestRegistry(t *testing.T) {
	first, store := imageOf("a=1"), registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	layer := must(must(first.Layers())[0].Digest())
	var isCut atomic.Bool
	address, dir := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch _, password, _ := r.BasicAuth(); {
		case password != "secret":
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
		case isCut.Load() && strings.HasSuffix(r.URL.Path, layer.Hex):
			io.WriteString(w, "half")
		default:
			store.ServeHTTP(w, r)
		}
	})
	c, tag := newCache(t), Pin{Name: address + "/app:1"}
	push := func(image v1.Image) {
		check(remote.Write(must(name.NewTag(tag.Name)), image, remote.WithAuth(&authn.Basic{Username: "u", Password: "secret"})))
	}
	push(first)
	wantError(t, c, tag, "docker login "+address)
	check(os.WriteFile(dir+"/config.json", []byte(`{"auths":{"`+address+`":{"username":"u","password":"secret"}}}`), 0o600))
	wantError(t, c, Pin{Name: address + "/app:2"}, "not found")
	isCut.Store(true)
	wantError(t, c, tag, "layer 1 of 1")
	isCut.Store(false)
	pin := wantFiles(t, c, tag, "a=1")
	push(imageOf("a=1", "b=2"))
	wantFiles(t, newCache(t), pin, "a=1")
	isCut.Store(true) // the cache has that layer
	wantFiles(t, c, tag, "a=1 b=2")
}

func TestLocalEngineComesFirst(t *testing.T) {
	address, dir := serve(t, http.NotFound)
	image, c := imageOf("a=1"), newCache(t)
	path := save(t, image)
	script := "#!/bin/sh\n[ $1 = save ] && exec /bin/cat " + path + "\necho " + must(image.ConfigName()).Hex
	check(os.WriteFile(dir+"/podman", []byte(script), 0o700))
	wantFiles(t, c, Pin{Name: address + "/app"}, "a=1")
	os.Remove(path) // a cached image is not saved again
	wantFiles(t, c, Pin{Name: address + "/app"}, "a=1")
}

func TestLocalhostIsNotDockerHub(t *testing.T) {
	if got := Repository("localhost/chaosctl-build:1"); got != "localhost/chaosctl-build" {
		t.Errorf("a local image would be pulled from %s", got)
	}
}
