package confine

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/process/child"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == diskcalls.Command {
		panic(diskcalls.Exec(os.Args[3:]))
	}
	if status, isChild := child.Dispatch([]cluster.Program{Launcher()}, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

func TestProtectedFolderWithinWritableOne(t *testing.T) {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	os.MkdirAll(dir+"/above/protected", 0o755)
	s, err := New(Border{Writable: []string{dir}, Protected: dir + "/above/protected", IsProtected: func(*unix.Stat_t) bool { return false }})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	script := "setsid sleep 99 & echo >above/protected/file; mv above moved; echo >above/protected2"
	job, err := s.Start(Command{Args: []string{"sh", "-c", script}, Env: os.Environ(), Dir: dir, Input: os.DevNull}, nil)
	if err != nil {
		t.Fatal(err)
	}
	<-job.Exited
	result, err := job.Finish()
	want := []Violation{{"create", dir + "/above/protected/file"}, {"rename", dir + "/above"}}
	if err != nil || result.Status != 0 || !slices.Equal(result.Violations, want) {
		t.Errorf("got %+v, %v; want %v", result, err, want)
	}
}
