package userpath_test

import (
	"os/user"
	"testing"

	"chaosctl/internal/input/userpath"
)

func TestExpand(t *testing.T) {
	t.Setenv("HOME", "/home/a b")
	root, err := user.Lookup("root")
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"": "", "~": "/home/a b", "~/": "/home/a b/", "~/x/../y": "/home/a b/x/../y", "~root/x": root.HomeDir + "/x",
		"~$lock.db": "~$lock.db", "./~/x": "./~/x", "a~": "a~", "postgres://host/~": "postgres://host/~",
	} {
		if got, err := userpath.Expand(path); got != want || err != nil {
			t.Errorf("%q: got %q, %v, want %q", path, got, err, want)
		}
	}
}
