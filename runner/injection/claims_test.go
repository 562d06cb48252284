package injection_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/test/support/needs"
)

type window = history.FaultWindow

// claims prints what checkers rely on.
func claims(w window) string {
	text := fmt.Sprint(w.Nodes)
	for _, c := range []struct {
		isMade bool
		text   any
	}{
		{w.Killed, "killed"}, {w.Disk != "", w.Disk}, {w.DiskFailed, "disk_failed"}, {w.Facts[history.DisksCut] > 0, "disks_cut"},
		{w.Restarted, "restarted"}, {w.Starved, "starved"}, {w.Held, "held"},
		{w.Stopped != nil, fmt.Sprint("stopped", w.Stopped)}, {w.Isolated != nil, fmt.Sprint("isolated", w.Isolated)}, {w.Groups != nil, w.Groups},
	} {
		if c.isMade {
			text += fmt.Sprint(" ", c.text)
		}
	}
	return text
}

func TestClaimsOfBuiltinsHold(t *testing.T) {
	tests := map[string]string{
		"kill(node=1)":                       "[1] killed",
		"kill_primary_mid_write(exact=true)": "[0] killed",
		"lose_disk(node=1)":                  "[1] killed empty",
		"revert_disk(node=1)":                "[1] killed reverted",
		"lose_nodes":                         "[0] killed gone",
		"pause(node=1)":                      "[1] stopped[1]",
		"partition(nodes=0+1)":               "[0 1] isolated[2] [[0 1] [2]]",
		"flapping(nodes=1,interval=1m)":      "[1]",
		"latency(nodes=1)":                   "[1]",
		"disk_error(node=1)":                 "[1] disk_failed",
	}
	if needs.IsRoot() { // loop devices need root
		tests["power_cut(node=all)"] = "[0 1 2] killed disks_cut"
	}
	for text, want := range tests {
		t.Run(text, func(t *testing.T) {
			w := newWorld(t)
			got := w.heal(w.mustInject(w.builtin(text)))
			if isIdle := got.DiskFailed; claims(got) != want || got.Effective == isIdle || strings.Contains(got.Reason, "claim") {
				t.Errorf("got %s, %q, want %s", claims(got), got.Reason, want)
			}
		})
	}
}

// TestClaims has faults that lie, and faults that act behind the back of the harness, as a plug-in program does.
func TestClaims(t *testing.T) {
	one, killed := []int{1}, window{Nodes: []int{1}, Killed: true}
	kill, resume := send(1, syscall.SIGKILL), send(1, syscall.SIGCONT)
	ends := func(e cluster.Exit) func(*world) *script {
		return func(w *world) *script {
			return &script{claim: killed, inject: func(fault.Target) error { w.lab.Node(1).Exit(e); return nil }}
		}
	}
	disk := func(state history.DiskState, declared int, change func(dir string) error) func(*world) *script {
		return func(*world) *script {
			return &script{claim: window{Nodes: one, Killed: true, Disk: state}, disksLost: declared, inject: func(t fault.Target) error {
				_, err := t.Kill(context.Background(), 1)
				return errors.Join(err, change(t.Dirs[1]))
			}}
		}
	}
	keep := func(string) error { return nil }
	says := func(claim window) func(*world) *script { return func(*world) *script { return &script{claim: claim} } }
	// cuts isolates node 1 in a direction, through the target or not.
	cuts := func(direction string, isWitnessed, atHeal bool) func(*world) *script {
		return func(w *world) *script {
			var c lab.Impairment
			return &script{
				claim: window{Nodes: one, Isolated: one}, atHeal: atHeal,
				inject: func(t fault.Target) (err error) {
					if !isWitnessed {
						t.Network = w.lab.Network()
					}
					c, err = t.Network.Cut(context.Background(), t.Links(one, direction))
					return err
				},
				heal: func(fault.Target) error { return c.Heal(context.Background()) },
			}
		}
	}
	for name, test := range map[string]struct {
		script       func(*world) *script
		want, reason string
	}{
		"unknown node":    {says(window{Nodes: []int{1, 3, -1, 1}}), "[1]", `"nodes" is refuted`},
		"no kill":         {says(killed), "[1]", `"killed" is refuted: node 1 still runs`},
		"kill of nobody":  {says(window{Killed: true}), "[]", "it names no node"},
		"outside SIGKILL": {ends(cluster.Exit{Status: "signal: killed"}), "[1] killed", ""},
		"clean exit":      {ends(cluster.Exit{Status: "exit status 0"}), "[1] killed", ""},
		"crash":           {ends(cluster.Exit{Status: "signal: segmentation fault"}), "[1]", "crashed with signal: seg"},
		"failure":         {ends(cluster.Exit{Status: "exit status 1"}), "[1]", "crashed with exit status 1"},
		"out of memory":   {ends(cluster.Exit{Status: "signal: killed", OutOfMemory: true}), "[1]", "out of memory"},
		"dead before": {func(w *world) *script {
			w.lab.Node(1).Exit(cluster.Exit{Status: "signal: killed"})
			return &script{claim: killed}
		}, "[1]", "had ended before"},
		"dead later": {func(w *world) *script {
			return &script{claim: killed, heal: func(fault.Target) error {
				time.Sleep(time.Second)
				w.lab.Node(1).Exit(cluster.Exit{Status: "exit status 0"})
				return nil
			}}
		}, "[1]", "ended after the injection"},
		"one of two killed":       {func(*world) *script { return &script{claim: window{Nodes: []int{1, 2}, Killed: true}, inject: kill} }, "[1] killed", "node 2 still runs"},
		"no restart":              {says(window{Nodes: one, Restarted: true}), "[1]", `"restarted" is refuted`},
		"first step of a restart": {func(*world) *script { return &script{claim: window{Nodes: one, Restarted: true}, inject: kill} }, "[1] restarted", ""},
		"restart of another node": {func(*world) *script { return &script{claim: window{Nodes: []int{2}, Restarted: true}, inject: kill} }, "[1] restarted", "ended nodes [1], not [2]"},
		"no lack":                 {says(window{Nodes: one, Starved: true}), "[1]", `"starved" is refuted`},
		"no OOM kill":             {says(window{Nodes: one, Facts: map[string]int64{history.OOMKills: 1}}), "[1]", `"oom_kills" is refuted`},
		"secret kill":             {func(*world) *script { return &script{claim: window{Nodes: one}, inject: kill} }, "[1]", `"killed" is missing`},
		"no hold":                 {says(window{Nodes: one, Held: true}), "[1]", `"held" is refuted`},
		"no stop":                 {says(window{Nodes: one, Stopped: one}), "[1]", `"stopped" is refuted`},
		"outside stop": {func(w *world) *script {
			_ = w.lab.Node(1).Process().Signal(syscall.SIGSTOP)
			return &script{claim: window{Nodes: one, Stopped: one}, atHeal: true, heal: resume}
		}, "[1] stopped[1]", ""},
		"no cut":             {says(window{Nodes: one, Isolated: one}), "[1]", `"isolated" is refuted`},
		"no groups":          {says(window{Nodes: one, Groups: [][]int{{0, 2}, {1}}}), "[1]", `"groups" is refuted`},
		"one-way cut":        {cuts("in", true, true), "[1]", "from node 1 to node 0 was not cut"},
		"outside cut":        {cuts("both", false, false), "[1] isolated[1]", ""},
		"outside one-way":    {cuts("out", false, false), "[1]", "from node 0 to node 1 was not seen to drop"},
		"outside cut, late":  {cuts("both", false, true), "[1]", "must be claimed before the heal"},
		"full disk":          {disk(history.DiskEmpty, 1, keep), "[1] killed", "is not empty"},
		"removed disk":       {disk(history.DiskEmpty, 1, os.RemoveAll), "[1] killed empty", ""},
		"undeclared loss":    {disk(history.DiskEmpty, 0, os.RemoveAll), "[1] killed", "has declared 0 lost disks"},
		"undeclared gone":    {disk(history.DiskGone, 0, keep), "[1] killed", `"disk gone" is refuted`},
		"unknown disk state": {disk("wet", 1, keep), "[1] killed", `"disk wet" is refuted`},
		"gone but running":   {says(window{Nodes: one, Disk: history.DiskGone}), "[1]", "no node was killed"},
		"working disk":       {says(window{Nodes: one, DiskFailed: true}), "[1]", `"disk_failed" is refuted`},
		"broken disk": {func(w *world) *script {
			dir := w.lab.Node(1).Config().Dir // becomes a file, in which even root cannot create one
			if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
				w.t.Fatal(err)
			}
			return &script{claim: window{Nodes: one, DiskFailed: true}}
		}, "[1] disk_failed", ""},
		"no power cut": {says(window{Nodes: one, Facts: map[string]int64{history.DisksCut: 1}}), "[1]", `"disks_cut" is refuted`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				got := w.heal(w.mustInject(test.script(w).fault()))
				if claims(got) != test.want || got.Effective != (test.reason == "") || !strings.Contains(got.Reason, test.reason) {
					t.Errorf("got %s, %q, want %s, %q", claims(got), got.Reason, test.want, test.reason)
				}
				for _, exit := range w.lab.Node(1).Exits() {
					if w.harness.Caused(1, exit) != got.Killed || w.harness.Caused(0, exit) {
						t.Errorf("Caused differs from the window %s", claims(got))
					}
				}
			})
		})
	}
}

// The node writes right before its end, within one tick of the clock of file times.
func TestUnchangedDiskIsNotReverted(t *testing.T) {
	w := newWorld(t)
	s := &script{claim: window{Nodes: []int{1}, Killed: true, Disk: history.DiskReverted}, disksLost: 1, inject: func(target fault.Target) error {
		written := os.WriteFile(filepath.Join(target.Dirs[1], "data"), []byte("new"), 0o600)
		_, err := target.Kill(t.Context(), 1)
		return errors.Join(written, err)
	}}
	if got := w.heal(w.mustInject(s.fault())); claims(got) != "[1] killed" || !strings.Contains(got.Reason, "has not changed") {
		t.Errorf("got %s, %q", claims(got), got.Reason)
	}
}

func TestInterruptedEffectsAreRefuted(t *testing.T) {
	w, one := newWorld(t), []int{1}
	var c lab.Impairment
	start := func(target fault.Target) (err error) {
		c, err = target.Network.Cut(t.Context(), target.Links(one, "both"))
		return errors.Join(err, send(1, syscall.SIGSTOP)(target))
	}
	end := func(target fault.Target) error {
		return errors.Join(c.Heal(t.Context()), send(1, syscall.SIGCONT)(target))
	}
	s := &script{claim: window{Nodes: one, Stopped: one, Isolated: one}, inject: start, heal: end}
	i := w.mustInject(s.fault())
	if got := claims(i.Window()); got != "[1] stopped[1] isolated[1]" {
		t.Errorf("got %s at first", got)
	}
	if err := errors.Join(end(s.target), start(s.target)); err != nil {
		t.Fatal(err)
	}
	if got := w.heal(i); claims(got) != "[1]" || got.Effective {
		t.Errorf("got %s, %q", claims(got), got.Reason)
	}
}

func TestTimesAreThoseOfTheHarness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		wait := func(fault.Target) error { time.Sleep(time.Second); return nil }
		time.Sleep(time.Second)
		i := w.mustInject((&script{inject: wait, heal: wait, claim: window{ID: "x", Fault: "kill", Planned: 1, ActiveFrom: 1, Healed: time.Hour}}).fault())
		if i.Window().IsHealed() {
			t.Error("healed before Heal")
		}
		time.Sleep(time.Second)
		w.heal(i)
		got := w.heal(i)
		if text := fmt.Sprint(got.ID, got.Fault, " ", got.Planned, got.InjectStarted, got.ActiveFrom, got.HealStarted, got.Healed); text != "script(for=1s) 1s 1s 2s 3s 4s" {
			t.Errorf("got %s", text)
		}
	})
}

func TestKillStartsWithItsSignal(t *testing.T) {
	for text, want := range map[string]time.Duration{"kill_primary_mid_write": requestTime, "kill_primary_mid_write(exact=true)": 0} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			if got := w.mustInject(w.builtin(text)).Window(); got.InjectStarted != want || got.ActiveFrom < requestTime {
				t.Errorf("%s: started at %v, active from %v, want a start at %v", text, got.InjectStarted, got.ActiveFrom, want)
			}
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := &script{claim: window{Nodes: []int{1}, Killed: true}, inject: func(target fault.Target) error {
			err := send(1, syscall.SIGSTOP, syscall.SIGCONT)(target)
			time.Sleep(time.Second)
			return errors.Join(err, send(1, syscall.SIGKILL)(target))
		}}
		if got := newWorld(t).mustInject(s.fault()).Window(); got.InjectStarted != time.Second {
			t.Errorf("started at %v, with a stop that had ended", got.InjectStarted)
		}
	})
}

func TestStopThatEndsWithAKillStartsWithItsFirstSignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		got := w.mustInject(w.builtin("stop(node=1,signal=HUP,grace=7s)")).Window() // the node ignores that signal
		if got.Facts["killed_after_grace"] != 1 || got.InjectStarted != 0 || got.ActiveFrom < 7*time.Second {
			t.Errorf("started at %v, active from %v, with the facts %v", got.InjectStarted, got.ActiveFrom, got.Facts)
		}
	})
}

func TestTextsAreShortAndPrintable(t *testing.T) {
	garbage := strings.Repeat("\x1b[2J\n\xffü", 10_000)
	facts := map[string]int64{}
	for i := range 1000 {
		facts[fmt.Sprint(i, garbage[:200])] = 1
	}
	w := newWorld(t)
	i := w.mustInject((&script{
		claim: window{Facts: facts, Disk: history.DiskState(garbage)},
		heal: func(fault.Target) error {
			return &fault.UnhealedError{Fault: garbage, Remedy: garbage, Err: errors.New(garbage)}
		},
	}).fault())
	_, failed := w.inject(t.Context(), (&script{inject: func(fault.Target) error { return &fault.NoTargetError{Reason: garbage} }}).fault())
	texts := []string{i.Window().Reason, i.Heal(t.Context()).Error(), i.Window().Reason, failed.Error()}
	for name := range i.Window().Facts {
		texts = append(texts, name)
	}
	for _, text := range texts {
		if len(text) > 2100 || strings.ContainsFunc(text, unicode.IsControl) {
			t.Errorf("%d bytes: %.40q", len(text), text)
		}
	}
	if _, isKept := errors.AsType[*fault.NoTargetError](failed); len(texts) != 4+64 || !isKept {
		t.Errorf("%d texts, and an error of type %T", len(texts), failed)
	}
}
