package filetree_test

import (
	"os/exec"
	"testing"

	"chaosctl/internal/files/filetree"
)

func TestRevertUndoesEachKindOfChange(t *testing.T) {
	dir := t.TempDir()
	saved := t.TempDir()
	shell := func(script string) string {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		output, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	const list = `find . -mindepth 1 -printf '%p %y %m %l\n' | sort; find . -type f -printf '%p %T@ ' -exec cksum {} \; | sort`
	shell(`mkdir -p a/b gone; seq 100000 | tee same-time longer shorter a/b/file gone/file becomes-folder mode >-rf; ln -s a link`)
	want := shell(list)
	if err := filetree.Copy(t.Context(), dir, saved); err != nil {
		t.Fatal(err)
	}
	shell(`touch -r same-time time; echo x | dd of=same-time bs=1 seek=300000 conv=notrunc; touch -r time same-time
		echo more >>longer; truncate -s 70000 shorter; rm -r -- gone becomes-folder -rf; mkdir becomes-folder a/b/new
		chmod 400 mode; ln -sfn other link`)
	if err := filetree.Revert(t.Context(), saved, dir); err != nil {
		t.Fatal(err)
	}
	if got := shell(list); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
