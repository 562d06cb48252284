// Compare generates Compose projects from seeds, runs each under Docker and under chaosctl, and prints where their probes disagree.
// test/suites/containers/parts/reference runs it in the enclosure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// runTimeout bounds one project under one engine.
const runTimeout = 3 * time.Minute

type options struct {
	seed, count         uint64
	parallel            int
	program, probe, out string
}

func main() {
	var o options
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of the first project; the others count up")
	flag.Uint64Var(&o.count, "count", 100, "the number of projects")
	flag.IntVar(&o.parallel, "parallel", min(3*runtime.NumCPU(), 12), "the number of projects at a time")
	flag.StringVar(&o.program, "chaosctl", "", "the absolute path of chaosctl")
	flag.StringVar(&o.probe, "probe", "", "the path of the probe")
	flag.StringVar(&o.out, "out", "", "the absolute path of a folder, which keeps the projects that differ")
	flag.Parse()
	log.SetFlags(0)
	if err := run(context.Background(), o); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o options) error {
	if hostname, _ := os.Hostname(); hostname != "machine" { // of the enclosure; any other Docker may be the user's
		return errors.New("use make test-containers PARTS=reference")
	}
	if o.count == 0 || o.parallel < 1 {
		return errors.New("--count and --parallel must be at least 1")
	}
	c := chaosctl{program: o.program, image: filepath.Join(o.out, "probe.tar"), cache: filepath.Join(o.out, "cache")}
	if err := writeImage(o.probe, c.image); err != nil {
		return err
	}
	if err := docker(ctx, "load", "--input", c.image); err != nil {
		return err
	}
	results := summary{known: map[string]int{}}
	var group errgroup.Group
	group.SetLimit(o.parallel)
	for i := range o.count {
		group.Go(func() error {
			seed := o.seed + i
			dir := filepath.Join(o.out, fmt.Sprint("seed-", seed))
			result := compare(ctx, c, generate(seed), dir)
			results.add(seed, result)
			if len(result.problems) > 0 {
				return nil
			}
			return os.RemoveAll(dir)
		})
	}
	err := group.Wait()
	return errors.Join(err, results.finish())
}

// result is the comparison of one project.
type result struct {
	observations int
	known        map[string]bool
	problems     []string
}

func compare(ctx context.Context, c chaosctl, p project, dir string) result {
	want, err := runDocker(ctx, p, filepath.Join(dir, "docker"))
	if err != nil {
		return result{problems: []string{"no reference: " + err.Error()}}
	}
	got, err := c.run(ctx, p, filepath.Join(dir, "chaosctl"))
	if err == nil {
		err = writeYAML(filepath.Join(dir, "reports.yaml"), mapping{"docker": want, "chaosctl": got})
	}
	if err != nil {
		return result{problems: []string{err.Error()}}
	}
	r := result{observations: len(want), known: map[string]bool{}}
	for _, d := range differences(want, got) {
		if name := d.knownAs(); name != "" {
			r.known[name] = true
		} else {
			r.problems = append(r.problems, d.String())
		}
	}
	return r
}

// summary prints and counts the results.
type summary struct {
	mu           sync.Mutex // guards the fields below, and the output
	agreed       int
	failed       []uint64
	observations int
	known        map[string]int // projects by the name of a difference
}

func (s *summary) add(seed uint64, r result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observations += r.observations
	for name := range r.known {
		s.known[name]++
	}
	for _, problem := range r.problems {
		fmt.Printf("seed %d: %s\n", seed, problem)
	}
	if len(r.problems) > 0 {
		s.failed = append(s.failed, seed)
		return
	}
	s.agreed++
	fmt.Printf("seed %d agrees\n", seed)
}

func (s *summary) finish() error {
	for _, name := range slices.Sorted(maps.Keys(s.known)) {
		fmt.Printf("known difference in %d projects: %s\n", s.known[name], name)
	}
	fmt.Printf("%d of %d projects agree with Docker; %d observations\n", s.agreed, s.agreed+len(s.failed), s.observations)
	if len(s.failed) > 0 {
		slices.Sort(s.failed)
		return fmt.Errorf("these seeds failed: %v; repeat one with REFERENCE='--seed %d --count 1'", s.failed, s.failed[0])
	}
	return nil
}
