package crashat

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/cluster/hook/executable"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/symbols"
)

func TestParameters(t *testing.T) {
	problems := map[string]string{
		"function=f,call=sync":    "cannot be combined",
		"when=after":              "needs the parameter call",
		"away=1s":                 "needs during=start",
		"call=sync,torn=true":     "needs end=power_cut",
		"call=read":               "is not accepted",
		`call=sync,file="["`:      "is not a pattern",
		"call=sync,file=/a":       "is not relative",
		"file=*.wal":              "needs the parameter call",
		"n=2":                     "needs the parameter function or call",
		"during=start,end=resume": "cannot be combined",
		"during=start,hold=2s":    "is longer",
	}
	for _, variant := range Kind().Variants {
		problems[variant] = ""
	}
	for text, want := range problems {
		_, err := fault.Parse([]fault.Kind{Kind()}, "crash_at("+text+")")
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

type amd64Host struct{ lab.Host }

func (amd64Host) Architecture() string { return "amd64" }

func TestHostThatForbidsTracingIsRefused(t *testing.T) {
	err := crashAt{shared: &shared{checkHost: func() error { return syscall.EPERM }}}.Preflight(t.Context(), amd64Host{})
	if _, ok := errors.AsType[*fault.UnsupportedError](err); !ok {
		t.Errorf("got %v, want a refusal", err)
	}
}

// drawOnce returns the function that is held in a program that runs some functions all the time, and others once.
func drawOnce(p *profile, r *rand.Rand, frequent, once []uint64) (held uint64) {
	defer func() { p.addTry(held) }()
	d, points := newDraw(p, r, loadWait)
	for _, f := range slices.Concat(frequent, once) {
		if d.observe(f); slices.Contains(points.Hold, f) {
			return f
		}
	}
	for {
		chosen, _ := d.widen()
		if i := slices.IndexFunc(chosen, func(f uint64) bool { return slices.Contains(frequent, f) }); i >= 0 {
			return chosen[i]
		}
	}
}

func TestDrawReachesRareCodeAndRepeatsNothing(t *testing.T) {
	var own symbols.Table
	for f := range uint64(5000) {
		own = append(own, symbols.Function{Address: f + 1, Name: []string{"db.flush", "db.parse"}[min(f%10, 1)]})
	}
	all, p, r := executable.Addresses(own), newProfile(own), rand.New(rand.NewPCG(1, 1))
	frequent, burst, inBurst := all[:300], all[300:360], 0
	for i := range 100 {
		var once []uint64
		if i%5 == 4 {
			once = burst
		}
		if slices.Contains(burst, drawOnce(p, r, frequent, once)) {
			inBurst++
		}
	}
	if len(p.tries) != 100 || inBurst < 5 {
		t.Errorf("100 draws held %d functions, and hit %d of 20 bursts", len(p.tries), inBurst)
	}
}

func TestProgramWithoutFunctionsIsHeldAtCalls(t *testing.T) {
	d, _ := newDraw(newProfile(nil), rand.New(rand.NewPCG(1, 1)), loadWait)
	if _, calls := d.widen(); len(calls) == 0 {
		t.Error("no call is a hit")
	}
}
