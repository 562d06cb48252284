// Command benchsearch compares the searches of several builds of chaosctl: their pace on correct services, or their time to bugs of
// which they are told nothing. With -replay, it replays the reproducers of the track record instead. It runs in the root of the project.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// newestRelease is the default peer.
const newestRelease = "47450916"

type options struct {
	builds, services     string
	out, programs        string
	tunings              []string
	bugs                 *regexp.Regexp
	replayed             *regexp.Regexp // nil without -replay
	seeds, firstSeed     int
	parallel, replays    int
	limit, total         time.Duration
	minimizeLimit        time.Duration
	isFull, repeats      bool
	hasControls, hasLoop bool
	isAimed, allowsBusy  bool
}

func main() {
	o := options{bugs: new(regexp.Regexp)}
	flag.StringVar(&o.builds, "builds", newestRelease+","+currentBuild, "`LIST` of commits or paths of chaosctl; ratios refer to the first")
	flag.StringVar(&o.services, "services", "raftstore,jobapp", "`LIST` of correct services for the quick form: raftstore, jobapp or etcd")
	flag.StringVar(&o.out, "out", "runs/bench-search", "`FOLDER` for the evidence and the kept results")
	flag.StringVar(&o.programs, "programs", "bin/bugs", "`FOLDER` with programs such as etcd-3.5.1; missing ones are built")
	flag.IntVar(&o.seeds, "seeds", 0, "`NUMBER` of seeds (default 1, and 2 for the set billing)")
	flag.IntVar(&o.firstSeed, "first", 1, "first `SEED`")
	flag.IntVar(&o.parallel, "parallel", 0, "`NUMBER` of clusters at once; 0 leaves that to chaosctl")
	flag.DurationVar(&o.limit, "for", 0, "longest `DURATION` of one search (default 70s; with -full, 2m to 5m, by the set) or replay (5m)")
	flag.BoolVar(&o.isFull, "full", false, "measure the time to each bug")
	flag.TextVar(o.bugs, "bugs", regexp.MustCompile("^(tuning-[12]|billing|lsm|libraries|clients|engines|races|applications.*|public)/"), "look for the bugs whose SET/NAME matches `REGEXP`")
	flag.DurationVar(&o.total, "total", 0, "begin no search for bugs after `DURATION`; the next run goes on from there")
	flag.BoolVar(&o.repeats, "again", false, "measure again instead of using kept results")
	flag.IntVar(&o.replays, "replays", twinTries, "`NUMBER` of times that the correct twin repeats a failed cycle")
	flag.BoolVar(&o.allowsBusy, "busy", false, "also run on a busy host, where the times mean little")
	flag.BoolVar(&o.isAimed, "aimed", false, "run the schedules of libraries, clients and engines with both versions, in place of a search")
	flag.BoolVar(&o.hasControls, "controls", false, "fail if a fixed version has a symptom, or a public bug shows with under two of three seeds")
	flag.BoolVar(&o.hasLoop, "loop", false, "then minimize each bug, and replay its reproducer with the broken and the fixed version")
	flag.DurationVar(&o.minimizeLimit, "minimize", 5*time.Minute, "longest `DURATION` of minimize for one bug")
	flag.Func("replay", "replay the reproducers in "+bugsFolder+" whose name matches `REGEXP`, in place of a search", func(text string) (err error) {
		o.replayed, err = regexp.Compile(text)
		return err
	})
	flag.Func("tuning", "override numbers of the last build's search with a `JSON` object; repeat the flag to compare several", func(text string) error {
		tuning, err := parseTuning(text)
		o.tunings = append(o.tunings, tuning)
		return err
	})
	flag.Parse()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "benchsearch:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if o.replays < 1 || o.seeds < 0 || o.limit < 0 || o.parallel < 0 || flag.NArg() > 0 {
		return errors.New("give only flags; -replays must be at least 1, and -seeds, -for and -parallel must not be negative")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := errors.Join(os.MkdirAll(o.out, 0o755), addToPath(o.programs)); err != nil {
		return err
	}
	if o.replayed != nil {
		return replayBugs(ctx, o)
	}
	if o.isAimed {
		return checkAimed(ctx, o)
	}
	var builds []build
	for name := range strings.SplitSeq(o.builds, ",") {
		b, err := findBuild(o.programs, name)
		if err != nil {
			return err
		}
		builds = append(builds, b)
	}
	builds = withTunings(builds, o.tunings)
	if o.isFull {
		return compareFinds(ctx, o, builds)
	}
	return comparePaces(ctx, o, builds)
}
