// Command benchbugs measures how long chaosctl run needs to find known bugs of which it is told nothing.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"time"
)

// reserve is the time that each later campaign gets at least.
const reserve = time.Minute

type options struct {
	chaosctl, out, programs string
	bugs                    *regexp.Regexp
	seeds, firstSeed        int
	limit, total            time.Duration
	minimizeLimit           time.Duration
	hasControls, hasLoop    bool
}

func main() {
	o := options{bugs: new(regexp.Regexp)}
	flag.StringVar(&o.chaosctl, "chaosctl", "bin/chaosctl", "`PATH` of chaosctl")
	flag.StringVar(&o.out, "out", "runs/bench-bugs", "`FOLDER` for the evidence")
	flag.StringVar(&o.programs, "programs", "bin/bugs", "`FOLDER` with programs such as etcd-3.5.1; missing ones are built")
	flag.TextVar(o.bugs, "bugs", regexp.MustCompile(""), "look only for bugs whose names match `REGEXP`, such as etcd#14370|nats")
	flag.IntVar(&o.seeds, "seeds", 3, "`NUMBER` of seeds for each required bug")
	flag.IntVar(&o.firstSeed, "first", 1, "first `SEED`")
	flag.DurationVar(&o.limit, "for", 10*time.Minute, "longest `DURATION` of one campaign")
	flag.DurationVar(&o.total, "total", 90*time.Minute, "longest `DURATION` of all campaigns and builds")
	flag.BoolVar(&o.hasControls, "controls", true, "check that fixed versions lack the symptoms")
	flag.BoolVar(&o.hasLoop, "loop", false, "then minimize each bug, and replay its reproducer with the broken and the fixed version")
	flag.DurationVar(&o.minimizeLimit, "minimize", 5*time.Minute, "longest `DURATION` of minimize for one bug")
	flag.Parse()
	if err := o.run(); err != nil {
		fmt.Fprintln(os.Stderr, "benchbugs:", err)
		os.Exit(1)
	}
}

// plan returns the campaigns, first those for required bugs. Bugs with the same target share one.
func (o options) plan() (all []*campaign) {
	add := func(b bug, t target, seed int) {
		i := slices.IndexFunc(all, func(c *campaign) bool { return c.target == t && c.seed == seed })
		if i < 0 {
			i, all = len(all), append(all, &campaign{target: t, seed: seed, isRequired: b.isRequired && t == b.target})
		}
		all[i].bugs = append(all[i].bugs, b)
	}
	selected := slices.DeleteFunc(bugs(), func(b bug) bool { return !o.bugs.MatchString(b.name) })
	for i := range o.seeds {
		for _, b := range selected {
			if b.isRequired || i == o.seeds-1 {
				add(b, b.target, o.firstSeed+i)
			}
		}
	}
	for _, b := range selected {
		if o.hasControls && b.fixed != "" {
			add(b, target{b.system, b.fixed, b.isSingleNode}, o.firstSeed)
		}
	}
	return all
}

func (o options) run() error {
	all, end := o.plan(), time.Now().Add(o.total-stopTimeout)
	if len(all) == 0 || o.seeds < 1 {
		return errors.New("-bugs must match a bug, and -seeds must be at least 1")
	}
	var errs []error
	found := map[string]int{}
	fmt.Println("| bug | version | seed | symptom | evidence |\n|---|---|---|---|---|")
	for i, c := range all {
		if err := c.prepare(o); err != nil {
			return err
		}
		later, left := time.Duration(len(all)-1-i), time.Until(end)
		limit := left / (later + 1)
		if c.isRequired {
			limit = max(limit, left-later*reserve)
		}
		errs = append(errs, c.run(o.chaosctl, min(o.limit, limit).Truncate(time.Second)))
		for _, b := range c.bugs {
			result, isSeen := c.seen[b.name]
			switch {
			case !isSeen:
				result = fmt.Sprintf("none in %v; %d of %d cycles failed", c.took.Round(time.Second), c.failed, c.cycles)
			case c.version == b.version:
				found[b.name]++
			default:
				errs = append(errs, fmt.Errorf("%s: the fixed version %s has its symptom", b.name, c.version))
			}
			fmt.Printf("| %s | %s | %d | %s | %s |\n", b.name, cmp.Or(c.version, "installed"), c.seed, result, c.out)
		}
	}
	fmt.Printf("\nbugs found: %d\n", len(found))
	for _, b := range bugs() {
		if b.isRequired && o.bugs.MatchString(b.name) && 3*found[b.name] < 2*o.seeds {
			errs = append(errs, fmt.Errorf("%s: found with only %d of %d seeds", b.name, found[b.name], o.seeds))
		}
	}
	if o.hasLoop {
		errs = append(errs, o.runLoops(all))
	}
	return errors.Join(errs...)
}

// runLoops takes the first campaign that has found each bug with a fixed version.
func (o options) runLoops(all []*campaign) error {
	var errs []error
	fmt.Println("\n" + loopHeader)
	for _, b := range bugs() {
		i := slices.IndexFunc(all, func(c *campaign) bool { return c.target == b.target && c.seen[b.name] != "" })
		if i < 0 || b.fixed == "" {
			continue
		}
		row, err := o.runLoop(b, all[i])
		errs = append(errs, err)
		if row != "" {
			fmt.Println(row)
		}
	}
	return errors.Join(errs...)
}
