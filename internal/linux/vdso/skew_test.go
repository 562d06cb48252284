//go:build integration

// The code under test runs in other processes.
//ci:race never

package vdso_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/internal/linux/vdso"
)

// program is a running test program that prints its clock.
type program struct {
	cmd    *exec.Cmd
	input  io.Writer
	output *bufio.Reader
}

// build compiles a test program and returns its path. It skips the test if the host lacks the compiler.
func build(t *testing.T, name string, command ...string) string {
	t.Helper()
	if _, err := exec.LookPath(command[0]); err != nil {
		t.Skip(err)
	}
	path := filepath.Join(t.TempDir(), name)
	cmd := exec.Command(command[0], append(command[1:len(command):len(command)], "-o", path)...)
	cmd.Env = os.Environ()
	switch name {
	case "go":
		cmd.Env = append(cmd.Env, "CGO_ENABLED=0")
		cmd.Args = append(cmd.Args, "-trimpath", "./testdata/goclock") // as in make build, whose packages Go has compiled
	case "cgo":
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
		cmd.Args = append(cmd.Args, "-trimpath", "./testdata/cgoclock")
	}
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, output)
	}
	return path
}

func start(t *testing.T, path string, args ...string) program {
	t.Helper()
	p := program{cmd: exec.Command(path, args...)}
	p.cmd.Stderr = os.Stderr // for the report of a crash
	input, err := p.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.input, p.output = input, bufio.NewReader(output)
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.cmd.Process.Kill()
		p.cmd.Wait()
	})
	p.clocks(t) // it runs
	return p
}

// clocks returns what the program reads from clock_gettime and gettimeofday, in nanoseconds, and from time, in seconds.
func (p program) clocks(t *testing.T) (clocks [3]int64) {
	t.Helper()
	if _, err := fmt.Fprint(p.input, "x"); err != nil {
		t.Fatal(err)
	}
	line, err := p.output.ReadString('\n')
	if err != nil {
		t.Fatalf("the program ended: %v", err)
	}
	if _, err := fmt.Sscan(line, &clocks[0], &clocks[1], &clocks[2]); err != nil {
		t.Fatal(err)
	}
	return clocks
}

// stopped runs a function while all threads of the program are stopped. It repeats the function while it returns ErrBusy.
func (p program) stopped(t *testing.T, do func() error) {
	t.Helper()
	for try := 1; ; try++ {
		p.cmd.Process.Signal(syscall.SIGSTOP)
		for deadline := time.Now().Add(30 * time.Second); !p.allThreadsStopped(t); time.Sleep(100 * time.Microsecond) {
			if time.Now().After(deadline) {
				stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
				t.Fatalf("the program does not stop, or has crashed: %s", stat)
			}
		}
		err := do()
		p.cmd.Process.Signal(syscall.SIGCONT)
		if err == nil {
			return
		}
		if !errors.Is(err, vdso.ErrBusy) || try > 1000 {
			t.Fatal(err)
		}
	}
}

func (p program) allThreadsStopped(t *testing.T) bool {
	t.Helper()
	paths, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if stat, err := os.ReadFile(path); err == nil && !strings.Contains(string(stat), ") T ") {
			return false
		}
	}
	return true
}

// checkClocks checks that the program reads the clock with a skew. The skew is a function of the time.
func (p program) checkClocks(t *testing.T, skew func(time.Time) time.Duration) {
	t.Helper()
	before := time.Now()
	clocks := p.clocks(t)
	after := time.Now()
	least, most := before.Add(skew(before)).UnixNano(), after.Add(skew(after)).UnixNano()
	for i, name := range []string{"clock_gettime", "gettimeofday", "time"} {
		read, resolution := clocks[i], int64(time.Microsecond)
		if name == "time" { // the original function may be a tick late
			read, resolution = read*1e9, int64(time.Second+10*time.Millisecond)
		}
		if read < least-resolution || read > most+int64(time.Microsecond) {
			t.Errorf("%s returned %d, want from %d to %d", name, read, least, most)
		}
	}
}

func noSkew(time.Time) time.Duration { return 0 }

func TestSkew(t *testing.T) {
	for name, compile := range map[string][]string{
		"go":       {"go", "build"},
		"cgo":      {"go", "build"},
		"c":        {"gcc", "-pthread", "testdata/clock.c"},
		"c static": {"gcc", "-static", "-pthread", "testdata/clock.c"},
		"rust":     {"rustc", "testdata/clock.rs"},
	} {
		t.Run(name, func(t *testing.T) {
			path := build(t, name, compile...)
			p := start(t, path)
			p.checkClocks(t, noSkew)
			for _, s := range []vdso.Skew{
				{Offset: time.Hour},
				{Offset: -30 * time.Second},
				{Offset: 500 * time.Millisecond, Drift: 100 * time.Millisecond},
				{Drift: -400 * time.Millisecond},
			} {
				s.Start = time.Now()
				p.stopped(t, func() error { return vdso.Apply([]int{p.cmd.Process.Pid}, s) })
				skew := func(now time.Time) time.Duration {
					return s.Offset + time.Duration(now.Sub(s.Start).Seconds()*float64(s.Drift))
				}
				for range 20 {
					p.checkClocks(t, skew)
					time.Sleep(5 * time.Millisecond) // the clock drifts
				}
				if called, err := vdso.WasCalled(p.cmd.Process.Pid); err != nil || !called {
					t.Errorf("called = %v, %v", called, err)
				}
				p.stopped(t, func() error { return vdso.Remove([]int{p.cmd.Process.Pid}) })
				p.checkClocks(t, noSkew)
			}
		})
	}
}

func TestForkInheritsTheSkew(t *testing.T) {
	p := start(t, build(t, "fork", "gcc", "-pthread", "testdata/clock.c"), "fork")
	p.stopped(t, func() error { return vdso.Apply([]int{p.cmd.Process.Pid}, vdso.Skew{Offset: time.Hour}) })
	p.checkClocks(t, func(time.Time) time.Duration { return time.Hour })
}

func TestStoppedProcessHasNotCalled(t *testing.T) {
	p := start(t, build(t, "go", "go", "build"))
	p.stopped(t, func() error {
		if err := vdso.Apply([]int{p.cmd.Process.Pid}, vdso.Skew{Offset: time.Hour}); err != nil {
			return err
		}
		if called, err := vdso.WasCalled(p.cmd.Process.Pid); err != nil || called {
			t.Errorf("called = %v, %v before the process ran", called, err)
		}
		return nil
	})
}

func TestCallsAreSeenAfterEveryChange(t *testing.T) {
	p := start(t, build(t, "c", "gcc", "-pthread", "testdata/clock.c"))
	for change := range 20 {
		p.stopped(t, func() error { return vdso.Apply([]int{p.cmd.Process.Pid}, vdso.Skew{Offset: time.Hour}) })
		p.clocks(t)
		if called, err := vdso.WasCalled(p.cmd.Process.Pid); err != nil || !called {
			t.Fatalf("change %d: called = %v, %v", change, called, err)
		}
		p.stopped(t, func() error { return vdso.Remove([]int{p.cmd.Process.Pid}) })
	}
}

// The programs read the clock all the time, so that threads are often inside the changed functions.
func TestManyChangesDoNotCrashTheProcess(t *testing.T) {
	for name, path := range map[string]string{
		"go": build(t, "go", "go", "build"),
		"c":  build(t, "c", "gcc", "-pthread", "testdata/clock.c"),
	} {
		t.Run(name, func(t *testing.T) {
			p := start(t, path)
			for range 100 {
				p.stopped(t, func() error { return vdso.Apply([]int{p.cmd.Process.Pid}, vdso.Skew{Offset: time.Hour}) })
				p.stopped(t, func() error { return vdso.Remove([]int{p.cmd.Process.Pid}) })
			}
			p.checkClocks(t, noSkew)
		})
	}
}

func TestAThreadInASignalHandlerMayBeInTheWay(t *testing.T) {
	cmd := exec.Command(build(t, "interrupted", "gcc", "testdata/interrupted.c"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	if _, err := syscall.Wait4(cmd.Process.Pid, nil, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	if err := vdso.Apply([]int{cmd.Process.Pid}, vdso.Skew{Offset: time.Hour}); !errors.Is(err, vdso.ErrBusy) {
		t.Errorf("got %v, want ErrBusy", err)
	}
}
