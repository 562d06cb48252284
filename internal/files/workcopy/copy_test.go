package workcopy_test

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/files/workcopy"
)

func TestRestoreUndoesEachChange(t *testing.T) {
	shell := func(dir, script string) string {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		output, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", script, err, output)
		}
		return string(output)
	}
	const list = `find . -printf '%p %M %n %T@ %l\n' -type f -exec cksum {} + | sort`
	dir := t.TempDir()
	want := shell(dir, "mkdir d; echo a >a; echo b >d/b; ln d/b twin; ln -s a link; mkfifo pipe; touch -d 2001-01-01 a d/b; "+list)
	snapshot, err := workcopy.List(dir, "")
	if err != nil || snapshot.Load(strings.Clone) != nil {
		t.Fatal("cannot read the folder: ", err)
	}
	c, err := workcopy.NewCopy(snapshot, t.TempDir())
	if err != nil || c.Restore() != nil {
		t.Fatal("cannot copy the folder: ", err)
	}
	for script, changed := range map[string]string{
		"echo x >a":                    "a",
		"echo a >a; chmod 0 a d":       "",
		"echo x >twin":                 "d/b twin",
		"rm a; mkdir a; echo >a/x":     "a a/x",
		"rm -r d; ln -s " + dir + " d": "d d/b",
		"ln -sf twin link; mv d e":     "d/b e/b link",
		`rm -r "$PWD"`:                 "a d/b link pipe twin",
	} {
		shell(c.Dir, script)
		changes, err := c.Changes()
		if got := strings.Join(slices.Sorted(maps.Keys(changes)), " "); err != nil || got != changed {
			t.Errorf("%s has changed %q, %v; want %q", script, got, err, changed)
		}
		if err := c.Restore(); err != nil || shell(c.Dir, list) != want || shell(dir, list) != want {
			t.Fatalf("after %s: %v\n%s\nwant\n%s", script, err, shell(c.Dir, list), want)
		}
	}
}
