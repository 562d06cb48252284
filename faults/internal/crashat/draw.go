package crashat

import (
	"cmp"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster/hook/executable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/internal/linux/symbols"
)

const (
	// shortWatch is long enough for a few requests, and for frequent timers such as heartbeats.
	shortWatch = 200 * time.Millisecond
	// widenInterval is the time that the chosen functions get before more are added.
	widenInterval = 120 * time.Millisecond
	widenFactor   = 4
	// A function is rare if it ran in at most one of this many watches.
	rareRatio = 3
	// A draw arms one in 32 to 128 of the rare functions. Rare code runs in bursts, and with all it would always be hit at its start.
	minSpacing, spacings = 32, 3
	// storageWeight is how much likelier a function with a storage word is chosen.
	storageWeight = 10
)

// hasStorageWord looks for the usual words for changing stored state, where authors put failpoints by hand. Most other functions parse,
// count or send, and a crash there is no better than one at a random moment.
//
// It runs for thousands of functions within the time limit of the first injection, where a regular expression is too slow.
func hasStorageWord(function string) bool {
	words := []string{
		"apply", "appli", "commit", "persist", "save", "flush", "sync", "put", "insert", "delete", "remove", "rename", "truncat", "rotat",
		"rewrit", "snapshot", "checkpoint", "compact", "defrag", "vacuum", "merge", "purge", "restor", "recover", "replay",
	}
	name := strings.ToLower(path.Base(function))
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
}

// profile records which functions of a program ran and were held. It is safe for concurrent use.
type profile struct {
	functions []uint64
	weights   map[uint64]int

	mu          sync.Mutex // guards the fields below
	watches     int        // that saw a function
	runs, tries map[uint64]int
}

func newProfile(own symbols.Table) *profile {
	p := &profile{functions: executable.Addresses(own), weights: map[uint64]int{}, runs: map[uint64]int{}, tries: map[uint64]int{}}
	for _, f := range own {
		p.weights[f.Address] = 1
		if hasStorageWord(f.Name) {
			p.weights[f.Address] = storageWeight
		}
	}
	return p
}

func (p *profile) addTry(function uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tries[function]++
}

// draw chooses the place of one blind injection. It watches which functions run, and then takes the one that was tried least.
// Rare code would not run again in time. So every other draw watches longer, and holds some rare functions at their first entry.
type draw struct {
	profile   *profile
	rand      *rand.Rand
	watchTime time.Duration
	ran       []uint64 // not yet chosen
	hasSeen   bool
	batch     int // how many functions widen adds
}

// newDraw also returns the points for the time of the watch.
func newDraw(p *profile, r *rand.Rand, wait time.Duration) (*draw, tracer.Points) {
	d := &draw{profile: p, rand: r, watchTime: min(shortWatch, wait/2), batch: 1}
	points := tracer.Points{Watch: p.functions}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case r.IntN(2) == 0:
	case len(p.functions) == 0:
		d.watchTime, points.Calls = wait/2, []string{filecall.Rename, filecall.Unlink, filecall.Truncate}
	case p.watches > 0:
		d.watchTime, points.Hold = wait/2, p.sampleRareLocked(r)
	}
	return d, points
}

// sampleRareLocked repeats functions only once most of those that were seen have been tried.
func (p *profile) sampleRareLocked(r *rand.Rand) (sample []uint64) {
	total := 0
	for _, tries := range p.tries {
		total += tries
	}
	spacing, pass := minSpacing<<r.IntN(spacings), total/len(p.runs)
	for _, f := range p.functions {
		if p.runs[f]*rareRatio <= p.watches && p.tries[f] <= pass && r.IntN(spacing) < p.weights[f] {
			sample = append(sample, f)
		}
	}
	return sample
}

func (d *draw) observe(function uint64) {
	d.profile.mu.Lock()
	defer d.profile.mu.Unlock()
	if !d.hasSeen {
		d.profile.watches++
	}
	d.profile.runs[function]++
	d.ran, d.hasSeen = append(d.ran, function), true
}

// widen returns further places, more each time. If no function is left, those are the calls on files.
func (d *draw) widen() (functions []uint64, calls []string) {
	if len(d.ran) == 0 {
		return nil, callsOf(anyCall)
	}
	d.profile.mu.Lock()
	defer d.profile.mu.Unlock()
	keys := map[uint64]float64{} // sorting by them is a weighted shuffle
	for _, f := range d.ran {
		keys[f] = d.rand.ExpFloat64() / float64(d.profile.weights[f])
	}
	slices.SortFunc(d.ran, func(a, b uint64) int {
		return cmp.Or(cmp.Compare(d.profile.tries[a], d.profile.tries[b]), cmp.Compare(keys[a], keys[b]))
	})
	n := min(d.batch, len(d.ran))
	functions, d.ran, d.batch = d.ran[:n], d.ran[n:], n*widenFactor
	return functions, nil
}
