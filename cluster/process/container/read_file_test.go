package container

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestReadFileSeesTheMountsOfTheContainer(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		RootFolder + "/etc/password": {Data: []byte("image")},
		"secrets/db":                 {Data: []byte("folder")},
		"password.txt":               {Data: []byte("file")},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../password.txt", filepath.Join(dir, "secrets/link")); err != nil {
		t.Fatal(err)
	}
	task := Task{Image: dir, Disk: dir, Spec: Spec{Mounts: []Mount{
		{Kind: Bind, Source: filepath.Join(dir, "password.txt"), Target: "/run/secrets/file"},
		{Kind: Bind, Source: dir, Path: "secrets", Target: "/run/secrets"},
		{Kind: Inline, File: File{Content: "inline"}, Target: "/run/secrets/inline"},
	}}}
	for path, want := range map[string]string{
		"/etc/password": "image", "/run/secrets/db": "folder", "/run/secrets/file": "file", "/run/secrets/inline": "inline",
		"/run/secrets/link": "", filepath.Join(dir, "password.txt"): "",
	} {
		if got, err := task.ReadFile(path); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v, want %q", path, got, err, want)
		}
	}
}
