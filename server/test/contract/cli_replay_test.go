//go:build integration

package contract

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// cliStep is a line of testdata/recorded-cli.jsonl: a command of ai-memory 0.6.0 and its output, a line of MCP
// and its response, or a step that prepares or checks files and processes.
type cliStep struct {
	Scenario string
	Kind     string // see play
	Step     string

	Argv      []string
	Env       map[string]*string // nil unsets a variable
	Stdin     string
	Exit      *int
	Stdout    any      // a JSON object, or the lines that are not blank
	Stderr    string   // the first line
	StderrAll []string `json:"stderr_all"`
	OneLine   bool     `json:"one_line"` // the object is printed in one line
	Match     []string // words in the output; stderr is not compared otherwise
	Ignore    []string // keys of Stdout whose value is not compared
	ExtraOK   bool     `json:"extra_ok"` // Stdout may have other keys
	Capture   map[string]string

	Request  string
	Response any
	NoReply  bool `json:"no_reply"`

	Path, Glob, Content string
	Files               []string
	Result              any
	Proc                string
	Seconds             float64
	Defect              string
}

func (s cliStep) name() string { return s.Scenario + "/" + s.Step }

// TestRecordedCommands replays every recorded command and line of MCP. For defects of 0.6.0, cliDeviations has
// the wanted output instead.
func TestRecordedCommands(t *testing.T) {
	t.Parallel()
	scenarios := readRecording(t, "testdata/recorded-cli.jsonl", func(s cliStep) string { return s.Scenario })
	for _, name := range slices.Sorted(maps.Keys(scenarios)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			deviations, used := cliDeviations(), map[string]bool{}
			r := newCLIReplay(t)
			for _, s := range scenarios[name] {
				if deviate := deviations[s.name()]; deviate != nil {
					deviate(&s)
					used[s.name()] = true
				} else if s.Defect != "" {
					t.Errorf("%s: cliDeviations lacks the wanted output for defect %s", s.Step, s.Defect)
				}
				if s.Step == "" {
					r.play(t, s)
					continue
				}
				t.Run(s.Step, func(t *testing.T) { r.play(t, s) })
			}
			for deviation := range deviations {
				if scenario, _, _ := strings.Cut(deviation, "/"); scenario == name && !used[deviation] {
					t.Errorf("deviation %q matches no recorded step", deviation)
				}
			}
		})
	}
}

// cliReplay replays one scenario in its own folder.
type cliReplay struct {
	t         *testing.T // of the scenario; processes outlive the tests of single steps
	dir       string
	ids       placeholderValues
	mcp       *mcpProcess
	processes map[string]*exec.Cmd
	llmPort   string
}

func newCLIReplay(t *testing.T) *cliReplay {
	t.Helper()
	r := &cliReplay{t: t, dir: t.TempDir(), ids: placeholderValues{}, processes: map[string]*exec.Cmd{}}
	for _, sub := range []string{"work", "home"} {
		if err := os.Mkdir(filepath.Join(r.dir, sub), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func (r *cliReplay) play(t *testing.T, s cliStep) {
	t.Helper()
	switch s.Kind {
	case "cli":
		r.playCommand(t, s)
	case "mcp_open":
		r.mcp = startMCP(r.t, r.command(context.Background(), t, s))
	case "mcp":
		r.playMCPLine(t, s)
	case "mcp_close":
		if got := r.mcp.close(t); got != *s.Exit {
			t.Errorf("exit code %d at the end of the input, want %d\n%s", got, *s.Exit, r.mcp.stderr.String())
		}
	case "file":
		path := filepath.Join(r.dir, s.Path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(r.expand(t, s.Content)), 0o600)); err != nil {
			t.Fatal(err)
		}
	case "ls":
		r.checkFileNames(t, s)
	case "jsonfile":
		r.checkJSONFile(t, s)
	case "sleep":
		<-time.After(time.Duration(s.Seconds * float64(time.Second))) // the next step needs another timestamp
	case "start":
		r.startProcess(t, s)
	case "stop":
		r.stopProcess(t, s)
	case "model":
		r.llmPort = startFakeLLM(r.t)
	default:
		t.Fatalf("unknown kind of step %q", s.Kind)
	}
}

var variablePattern = regexp.MustCompile(`\{\$(\w+)(:8)?\}`)

// expand replaces {$name} with a captured value, and {$name:8} with its first 8 characters.
func (r *cliReplay) expand(t *testing.T, text string) string {
	t.Helper()
	return variablePattern.ReplaceAllStringFunc(text, func(variable string) string {
		name, short := strings.CutSuffix(strings.Trim(variable, "{$}"), ":8")
		value, ok := r.ids[name]
		switch name {
		case "DIR":
			value, ok = r.dir, true
		case "PORT":
			value, ok = r.llmPort, true
		}
		if !ok {
			t.Fatalf("no step captured %s", name)
		}
		if short {
			return value[:8]
		}
		return value
	})
}

func (r *cliReplay) command(ctx context.Context, t *testing.T, s cliStep) *exec.Cmd {
	t.Helper()
	var args []string
	for _, arg := range s.Argv {
		args = append(args, r.expand(t, arg))
	}
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir = filepath.Join(r.dir, "work")
	env := map[string]string{
		"PATH": os.Getenv("PATH"), "HOME": filepath.Join(r.dir, "home"), "AI_MEMORY_NO_CONFIG": "1", "AI_MEMORY_DB": filepath.Join(r.dir, "m.db"),
	}
	for name, value := range s.Env {
		delete(env, name)
		if value != nil {
			env[name] = *value
		}
	}
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd
}

func (r *cliReplay) playCommand(t *testing.T, s cliStep) {
	t.Helper()
	cmd := r.command(t.Context(), t, s)
	cmd.Stdin = strings.NewReader(r.expand(t, s.Stdin))
	exitCode, stdout, stderr := runCommand(t, cmd)
	r.capture(t, s.Capture, stdout)
	for _, difference := range r.diffCommand(s, exitCode, stdout, stderr) {
		t.Error(difference)
	}
	if t.Failed() {
		t.Logf("%q\nstdout: %s\nstderr: %s", cmd.Args[1:], stdout, stderr)
	}
}

// capture stores parts of an output by name. Each part is a path of keys and indexes in JSON, or "re:" and a
// pattern with a group.
func (r *cliReplay) capture(t *testing.T, parts map[string]string, output string) {
	t.Helper()
	for name, part := range parts {
		if pattern, ok := strings.CutPrefix(part, "re:"); ok {
			if match := regexp.MustCompile(pattern).FindStringSubmatch(output); match != nil {
				r.ids[name] = match[1]
			}
			continue
		}
		var value any
		if err := json.Unmarshal([]byte(output), &value); err != nil {
			t.Errorf("cannot capture %s: %q is not JSON", name, output)
			continue
		}
		for key := range strings.SplitSeq(part, ".") {
			switch container := value.(type) {
			case map[string]any:
				value = container[key]
			case []any:
				if i, err := strconv.Atoi(key); err == nil && i < len(container) {
					value = container[i]
				}
			}
		}
		r.ids[name], _ = value.(string)
	}
}

func (r *cliReplay) checkFileNames(t *testing.T, s cliStep) {
	t.Helper()
	pattern := s.Glob
	if pattern == "" {
		pattern = "*"
	}
	paths, err := filepath.Glob(filepath.Join(r.dir, s.Path, pattern))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, path := range paths {
		names = append(names, filepath.Base(path))
	}
	for _, difference := range r.diffLines("files", s.Files, names) {
		t.Error(difference)
	}
}

func (r *cliReplay) checkJSONFile(t *testing.T, s cliStep) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(r.dir, s.Path))
	if err != nil || len(paths) != 1 {
		t.Fatalf("%s matches %v, %v; want one file", s.Path, paths, err)
	}
	text, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatal(err)
	}
	for _, difference := range diffValue(s.Path, r.substituteDirs(s.Result), value, r.ids) {
		t.Error(difference)
	}
}

// startProcess runs a command until stopProcess.
func (r *cliReplay) startProcess(t *testing.T, s cliStep) {
	t.Helper()
	cmd := r.command(context.Background(), t, s)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	r.processes[s.Proc] = cmd
	r.t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	})
}

// stopProcess waits until the process has opened the database, and sends SIGINT.
func (r *cliReplay) stopProcess(t *testing.T, s cliStep) {
	t.Helper()
	cmd := r.processes[s.Proc]
	waitFor(t, time.Minute, "the process opens the database", func() bool {
		fds, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", cmd.Process.Pid))
		return err == nil && slices.ContainsFunc(fds, func(fd string) bool {
			path, _ := os.Readlink(fd)
			return path == filepath.Join(r.dir, "m.db")
		})
	})
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if got := cmd.ProcessState.ExitCode(); got != *s.Exit {
		t.Errorf("exit code %d after SIGINT, want %d", got, *s.Exit)
	}
}
