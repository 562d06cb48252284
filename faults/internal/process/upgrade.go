package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
)

// Upgrade is a rolling restart after which nodes run the next program, on the data of the first one.
func Upgrade() fault.Kind {
	spec := rolloutSpec("upgrade", "restart nodes one after the other with the program of --bin-next")
	spec.Needs = fault.Needs{Lab: []lab.Capability{lab.Signals, lab.Programs}, System: []system.Capability{system.NextProgram}}
	return fault.Kind{Spec: spec, New: func(p *fault.Params) fault.Injector { return upgrade{rollout: readRollout(p)} }}
}

type upgrade struct {
	rollout
	commands *commands // nil before Prepare
}

// commands knows how the nodes of a cluster were started, and changes their later starts.
type commands struct {
	program, next string

	mu       sync.Mutex // guards the fields below
	words    [][]string // by node: the path, the arguments and the environment of its first start
	replaced []replacement
	started  []bool // with the replacement
}

// Prepare implements fault.Preparer.
func (u upgrade) Prepare(_ context.Context, s fault.Setup) (fault.Injector, error) {
	if s.NextProgram == "" {
		return nil, errors.New(system.NextProgram.Lack())
	}
	var err error
	u.commands, err = fault.Once(s, commandsKey{}, func() (*commands, error) { return watchCommands(s), nil })
	return u, err
}

type commandsKey struct{}

func watchCommands(s fault.Setup) *commands {
	nodes := len(s.Nodes)
	c := &commands{
		program: s.Program, next: s.NextProgram, words: make([][]string, nodes), replaced: make([]replacement, nodes), started: make([]bool, nodes),
	}
	for i, n := range s.Nodes {
		n.WrapCommand(func(cmd *exec.Cmd) error {
			c.change(i, cmd)
			return nil
		})
	}
	return c
}

func (c *commands) change(node int, cmd *exec.Cmd) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(cmd.Args) == 0 { // its start reports the mistake
		return
	}
	before := wordsOf(cmd)
	if c.words[node] == nil {
		c.words[node] = before
	}
	if r := c.replaced[node]; r.old != "" {
		c.started[node] = r.matches(before)
		r.change(cmd)
	}
}

// Inject returns once the last node runs the next program.
func (u upgrade) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	c := u.commands
	if c == nil {
		return nil, errors.New("it was not prepared")
	}
	nodes, err := u.selectRunning(t)
	if err != nil {
		return nil, err
	}
	r, users, err := c.choose(nodes)
	isOnlyForJobs := err != nil && c.isOfJob(t)
	switch {
	case isOnlyForJobs: // the nodes restart around the jobs
		r = replacement{old: c.program, next: c.next}
	case err != nil:
		return nil, err
	default:
		nodes = users
	}
	w, err := u.run(ctx, t, nodes, func(node int) {
		lifecycle.ControlsOf(t.Nodes[node]).Redeploy(r.change, node == nodes[len(nodes)-1])
		c.mu.Lock()
		defer c.mu.Unlock()
		c.replaced[node] = r
	})
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, node := range w.Nodes {
		if c.started[node] {
			w.Facts["upgraded"]++
		}
	}
	startsLater := w.Facts["interrupted"] > 0 // with the next program, once its jobs have succeeded
	if w.Facts["upgraded"] == 0 && !startsLater && !isOnlyForJobs {
		w.Effective, w.Reason = false, "no node was started with "+c.next
	}
	return t.Active(w, nil), nil
}

// isOfJob reports whether a job of the cluster runs the program.
func (c *commands) isOfJob(t fault.Target) bool {
	return slices.ContainsFunc(lifecycle.ControlsOf(t.Nodes[0]).Jobs, func(j *lifecycle.Job) bool { return slices.Contains(j.Command().Args, c.program) })
}

// choose finds the program that the next one replaces, and returns those of the nodes that run it.
func (c *commands) choose(nodes []int) (replacement, []int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var words, programs []string
	for _, node := range nodes {
		if len(c.words[node]) > 0 {
			words, programs = append(words, c.words[node]...), append(programs, c.words[node][0])
		}
	}
	for _, r := range candidates(c.program, c.next, words, programs) {
		if users := slices.DeleteFunc(slices.Clone(nodes), func(node int) bool { return !r.matches(c.words[node]) }); len(users) > 0 {
			return r, users, nil
		}
	}
	if c.program != "" {
		return replacement{}, nil, fmt.Errorf("the commands of the nodes do not name %s, which --bin-next replaces: give --bin as they spell it", c.program)
	}
	return replacement{}, nil, fmt.Errorf("it is unclear which part of the nodes' commands %s replaces: name it with --bin", c.next)
}

// candidates lists what the next program may replace, the most certain first. A described service need not name its program.
func candidates(program, next string, words, programs []string) []replacement {
	if program != "" {
		// PostgreSQL is a folder of programs at the start of the PATH.
		return []replacement{{old: program, next: next}, {old: filepath.Dir(resolve(program)), next: filepath.Dir(resolve(next)), isFolder: true}}
	}
	files := slices.DeleteFunc(pathsIn(words), func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !info.Mode().IsRegular()
	})
	sameName := func(path string) bool { return filepath.Base(path) == filepath.Base(next) }
	isScript := !strings.ContainsAny(filepath.Ext(next), "0123456789") && filepath.Ext(next) != "" // unlike server-1.2
	sameType := func(path string) bool { return isScript && filepath.Ext(path) == filepath.Ext(next) }
	for _, isLike := range []func(string) bool{sameName, sameType} {
		if found := slices.DeleteFunc(slices.Clone(files), func(path string) bool { return !isLike(path) }); len(found) > 0 {
			return only(found, next)
		}
	}
	return only(slices.DeleteFunc(programs, isShell), next)
}

// only returns a replacement if all paths are the same.
func only(paths []string, next string) []replacement {
	if paths = slices.Compact(paths); len(paths) == 1 {
		return []replacement{{old: paths[0], next: next}}
	}
	return nil
}

func isShell(path string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "env"}, filepath.Base(path))
}

func resolve(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
