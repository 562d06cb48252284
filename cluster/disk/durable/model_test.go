package durable_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
)

// rule has the files that remain of a script. Without withMetadata, that state is the same as onlySynced.
type rule struct{ name, installed, script, onlySynced, withMetadata string }

func rules() []rule {
	return []rule{
		{"append", "append a 1", "append a 2; sync a; append a 3", "a=12", ""},
		{"overwrite", "append a 123", "write a 0 x; sync a; write a 1 y; write a 1 z", "a=x23", ""},
		{"write-back is no sync", "append a 1", "append a 2; writeback a", "a=1", ""},
		{"hole", "append a 123", "punch a 0 2", "a=123", ""},
		{"O_DSYNC", "append a 123", "dsync a 3 x; write a 0 y", "a=123x", ""},
		{"mapping", "append a 123", "msync a 0 x; store a 1 y", "a=x23", ""},
		{"mapping that becomes writable", "append a 123", "unprotect a 0 x; sync a; unprotect a 1 y", "a=x23", ""},
		{"descriptor without its name", "append a 1; link a b", "orphan a 2", "b=1", ""},
		{"calls that sync nothing", "append a 1", "append a 2; pretend a", "a=1", ""},
		{"copy", "append a 123; append b xy", "copy a 0 b 1; sync a; copy a 2 b 2", "a=x23 b=xy", ""},
		{"truncate and rewrite", "append a old", "rewrite a newer", "a=old", "a="},
		{"truncate", "append a 123", "truncate a 1", "a=123", "a=1"},
		{"truncation to the same size", "append a 1", "append a 2; truncate a 2", "a=1", ""},
		{"new file", "", "append a 1", "", "a="},
		{"read-only file", "append a 1", "append a 2; protect a", "a=1", ""},
		{"a sync saves new names", "", "mkdir d; mkdir d/e; append d/e/a 1; sync d/e/a", "d/ d/e/ d/e/a=1", ""},
		{"a directory's sync saves no data", "", "append a 1; sync .", "a=", ""},
		{"rename", "append a old", "append b new; sync b; rename b a", "a=old b=new", "a=new"},
		{"rename before the data", "append a old", "append b new; rename b a", "a=old", "a="},
		{"rename, then sync the file", "append a old", "append b new; rename b a; sync a", "a=new", ""},
		{"sync of another directory", "mkdir d; append d/a 1", "rename d/a d/b; sync .", "d/ d/a=1", "d/ d/b=1"},
		{"a move is atomic", "mkdir d; mkdir e; append d/a 1", "rename d/a e/a; sync d", "d/ e/ e/a=1", ""},
		{"move out of a removed directory", "mkdir d; mkdir e; append d/a 1", "rename d/a e/a; remove d; sync .", "e/ e/a=1", ""},
		{"move of a directory", "mkdir d; append d/a 1", "mkdir e; rename d e/d", "d/ d/a=1", "e/ e/d/ e/d/a=1"},
		{"exchange", "append a 1; append b 2", "exchange a b", "a=1 b=2", "a=2 b=1"},
		{"removed tree", "mkdir d; append d/a 1; symlink a d/l", "append d/a 2; remove d/a; remove d/l; remove d; mkdir x", "d/ d/a=1 d/l->a", "x/"},
		{"synced removal", "append a 1; append b 2", "remove a; sync .", "b=2", ""},
		{"hard link", "append a 1", "link a b; append b 2", "a=1", "a=1 b=1"},
		{"link, then unlink", "mkdir d; append a 1", "link a d/b; remove a; sync .", "d/ d/b=1", ""},
		{"write through a symbolic link", "append a 1; symlink a l", "append l 2", "a=1 l->a", ""},
		{"O_TMPFILE", "", "tmpfile a 1; tmpfile b 2 synced; sync .", "a= b=2", ""},
		{"O_TMPFILE without a synced name", "", "tmpfile a 1 synced", "", "a=1"},
		{"rename from outside", "", "append ../a 1; sync ../a; append ../a 2; rename ../a a; sync .", "a=1", ""},
		{"rename from outside without a synced name", "append a old", "append ../a new; sync ../a; rename ../a a", "a=old", "a=new"},
		{"directory from outside", "", "mkdir ../d; append ../d/a 1; rename ../d d", "", "d/ d/a="},
		{"a new time is no sync", "", "append a 1; utime a 5", "", "a="},
		{"pipes", "pipe p", "pipe q; sync .; remove p; pipe r", "p| q|", "q| r|"},
		{"fdatasync of an overwrite saves no rename", "append a 1", "rename a b; write b 0 2; datasync b", "a=2", "b=2"},
		{"fdatasync of an append does", "append a 1", "rename a b; append b 2; datasync b", "b=12", ""},
		{"calls that fail", "append a 1", "remove b?; mkdir a?; rename b a?", "a=1", ""},
	}
}

func TestCutsFollowTheRules(t *testing.T) {
	for _, r := range rules() {
		t.Run(r.name, func(t *testing.T) {
			wanted := map[durable.State]string{durable.OnlySynced: r.onlySynced, durable.WithMetadata: cmp.Or(r.withMetadata, r.onlySynced)}
			for state, want := range wanted {
				n := newNode(t)
				n.runUnseen(r.installed)
				must(t, n.Record(func() time.Duration { return 0 }))
				n.run(r.script)
				recording := n.Recorded()
				if kept := n.cut(durable.Cut{State: state}).Kept; len(kept) > 0 {
					t.Errorf("state %d: %q are unexplained", state, kept)
				}
				if got := describe(t, n.dir); got != want {
					t.Errorf("state %d: got %q, want %q", state, got, want)
				}
				_, err := recording.LoadAt(n.dir, recording.Flushes[len(recording.Flushes)-1], durable.Cut{State: state})
				if got := describe(t, n.dir); got != want || err != nil || recording.Gap != "" {
					t.Errorf("recorded state %d: got %q, %v, %q, want %q", state, got, err, recording.Gap, want)
				}
			}
		})
	}
}

func TestOverwritesCanSurviveWithoutTheNewLength(t *testing.T) {
	for script, want := range map[string]string{
		"truncate a 9000; write a 0 x": "a=x23", "append a 4; write a 1 y; append b 1": "a=1y3", "append a 4": "", "write a 0 x": "",
	} {
		n := newNode(t)
		n.runUnseen("append a 123")
		must(t, n.Record(func() time.Duration { return 0 }))
		n.run(script)
		recording := n.Recorded()
		last := len(recording.Flushes) - 1
		got := ""
		if slices.Contains(recording.Flushes[last].States, durable.WithOverwrites) {
			_, err := recording.LoadAt(n.dir, recording.Flushes[last], durable.Cut{State: durable.WithOverwrites})
			must(t, err)
			got = describe(t, n.dir)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestUnexplainedChangesAreKeptAndNamed(t *testing.T) {
	for _, test := range []struct{ installed, seen, unseen, want string }{
		{"", "sync .", "append a 1", "a=1"},
		{"append a 1", "append a 2", "append a 3", "a=123"},
		{"append a 12", "append a 3", "truncate a 1", "a=1"},
		{"", "mkdir d", "append d/a 1", "d/ d/a=1"},
		{"", "append a", "append a 1", "a=1"},
		{"append a 1", "remove a; remove b?", "append a 2", "a=2"},
		{"append ../a 1", "rename ../a a", "", "a=1"},
		{"", "append ../a 1; sync ../a; sync ..; rename ../a a", "", "a=1"},
		{"append ../a 1; link ../a a", "append a 2", "", "a=12"},
	} {
		n := newNode(t)
		n.runUnseen(test.installed)
		must(t, n.Record(func() time.Duration { return 0 }))
		n.run(test.seen)
		awaitTick()
		n.runUnseen(test.unseen)
		loss := n.cut(durable.Cut{})
		if got := describe(t, n.dir); got != test.want || len(loss.Kept) == 0 {
			t.Errorf("%+v: got %q, of which it names %q", test, got, loss.Kept)
		}
	}
}

func TestRecordingNamesItsGap(t *testing.T) {
	n := newNode(t)
	n.runUnseen("append a 1; append b 1")
	must(t, n.Record(func() time.Duration { return 0 }))
	n.run("append a 2; sync a")
	n.runUnseen("write b 0 x")
	if gap := n.Recorded().Gap; !strings.HasSuffix(gap, "has changed b") {
		t.Errorf("got %q", gap)
	}
}

func TestCutChangesNothingOutside(t *testing.T) {
	n := newNode(t)
	n.runUnseen("mkdir ../out; append ../out/a 1; append ../out/b 1; link ../out/a a; symlink ../out l; append c 1; mkdir d; append d/e 1")
	n.run("append a 2; append l/b 2; append l/new 1; append c 2; rename c ../out/c; append d/e 2; append d/f 1; rename d ../out/d")
	outside := filepath.Join(n.dir, "../out")
	before := describe(t, outside)
	n.cut(durable.Cut{})
	if after := describe(t, outside); after != before {
		t.Errorf("got %q, want %q", after, before)
	}
}

func TestHiddenCallsAreNamedAndTakeNothing(t *testing.T) {
	n := newNode(t)
	n.run("append a 1; ring; append a 2")
	if loss := n.cut(durable.Cut{}); loss.Blindness != filecall.UsesRing || describe(t, n.dir) != "a=12" {
		t.Errorf("got %+v, %q", loss, describe(t, n.dir))
	}
	n.run("append a 3")
	if loss := n.cut(durable.Cut{}); loss.Blindness != "" || describe(t, n.dir) != "a=12" {
		t.Errorf("the next run: got %+v, %q", loss, describe(t, n.dir))
	}
}

func TestFailedSyncLosesPagesUntilTheyAreWrittenAgain(t *testing.T) {
	for _, test := range []struct{ failing, later, want string }{
		{"write a 0 x", "sync a", "a=123"},
		{"write a 0 x", "write a 1 y; sync a", "a=xy3"},
		{"write a 0 x", "sync a; write a 1 y", "a=123"},
		{"append a 45", "sync a", "a=123.."},
		{"append a 45", "append a 6; sync a", "a=123456"},
		{"store a 0 x", "sync a", "a=123"},
		{"store a 0 x", "msync a 1 y", "a=xy3"},
	} {
		n := newNode(t)
		n.runUnseen("append a 123")
		rule := n.filter.Apply(diskcalls.Rule{Calls: []string{filecall.Sync}, First: 1, Errno: syscall.EIO})
		n.run(test.failing + "; sync a?")
		rule.Remove()
		n.run(test.later)
		n.cut(durable.Cut{})
		if got := describe(t, n.dir); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestLossNamesTheFiles(t *testing.T) {
	n := newNode(t)
	n.runUnseen("append log 1; append state old; append page 123; append gone 1")
	n.run("append state.tmp new; sync state.tmp; rename state.tmp state; append log 234; write page 0 x; remove gone; append fresh 12")
	var got []string
	for _, file := range n.cut(durable.Cut{}).Unsynced(0) {
		got = append(got, fmt.Sprint(file.File, " ", file.Change, " ", file.Bytes))
	}
	want := []string{"fresh created 2", "gone removed 0", "log written 3", "page overwritten 512", "state replaced 3"}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFreezeComesBeforeASync(t *testing.T) {
	n := newNode(t)
	n.runUnseen("append a 1")
	cmd := scriptCommand(t, n.dir, []string{"append a 2", "sync a"})
	must(t, n.filter.Wrap(cmd))
	n.Arm()
	must(t, cmd.Start())
	n.Freeze(time.Minute)
	must(t, cmd.Process.Kill())
	_ = cmd.Wait()
	n.cut(durable.Cut{})
	if got := describe(t, n.dir); got != "a=1" {
		t.Errorf("got %q", got)
	}
}

func TestTornCutFollowsItsSeed(t *testing.T) {
	survivors := func(seed uint64) []byte {
		n := newNode(t)
		n.runUnseen("append a 8192*o")
		n.run("write a 0 8192*x")
		loss := n.cut(durable.Cut{State: durable.Torn, Seed: seed})
		data, err := os.ReadFile(filepath.Join(n.dir, "a"))
		must(t, err)
		if kept := bytes.Count(data, []byte("x")); kept != 512*loss.SectorsKept || kept == 0 || kept == len(data) {
			t.Errorf("%d new bytes are left, and the loss is %+v", kept, loss)
		}
		return data
	}
	if first := survivors(1); !bytes.Equal(first, survivors(1)) || bytes.Equal(first, survivors(2)) {
		t.Error("the seed does not decide")
	}
}

func TestRecordingHasTheStatesBeforeEachSync(t *testing.T) {
	n := newNode(t)
	n.runUnseen("append log 1; append length 1")
	must(t, n.Record(func() time.Duration { return 0 }))
	n.run("append log 2; write length 0 2; sync log; sync length; dsync length 0 3")
	recording := n.Recorded()
	var got []string
	for i, flush := range recording.Flushes {
		for _, state := range slices.DeleteFunc(flush.States, func(s durable.State) bool { return s == durable.Torn }) {
			_, err := recording.LoadAt(n.dir, recording.Flushes[i], durable.Cut{State: state})
			must(t, err)
			got = append(got, describe(t, n.dir))
		}
	}
	want := []string{"length=1 log=1", "length=2 log=1", "length=1 log=12", "length=2 log=12", "length=3 log=12"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestForeignRecordingStaysInTheDirectory(t *testing.T) {
	n := newNode(t)
	must(t, n.Record(func() time.Duration { return 0 }))
	n.run("append a 1; sync a")
	recording := n.Recorded()
	for i := range recording.Events {
		recording.Events[i].Name = "../a"
	}
	if _, err := recording.LoadAt(n.dir, recording.Flushes[1], durable.Cut{}); err == nil {
		t.Error("a name outside of the directory is accepted")
	}
}

func TestTooManyFilesAreWrittenBack(t *testing.T) {
	n := newNode(t)
	var steps []string
	for i := range durable.MaxOpenFiles + 10 {
		steps = append(steps, fmt.Sprint("append ", i, " x"))
	}
	n.runThreads(steps)
	n.cut(durable.Cut{})
	left := strings.Fields(describe(t, n.dir))
	if len(left) == len(steps) || !slices.Contains(left, "0=x") {
		t.Errorf("%d of %d files are left", len(left), len(steps))
	}
}

func TestHugeChangesStayWithinTheLimit(t *testing.T) {
	n := newNode(t)
	must(t, os.WriteFile(filepath.Join(n.dir, "a"), bytes.Repeat([]byte("o"), durable.MaxSavedBytes+1<<20), 0o600))
	n.run("store a 0 x")
	if loss := n.cut(durable.Cut{}); !strings.Contains(loss.Blindness, "exceed the memory") {
		t.Errorf("a mapping: got %+v", loss)
	}
	n.run("truncate a 2")
	if loss := n.cut(durable.Cut{}); loss.Blindness != "" || describe(t, n.dir) != "a=xo" {
		t.Errorf("a truncation is not kept: %+v", loss)
	}
}

func TestSyncReadsOnlyWhatHasChanged(t *testing.T) {
	const size = 32 << 20
	n := newNode(t)
	must(t, os.WriteFile(filepath.Join(n.dir, "a"), bytes.Repeat([]byte("o"), size), 0o600))
	bytesRead := func() (count int) {
		text, err := os.ReadFile("/proc/self/io")
		must(t, err)
		_, err = fmt.Sscanf(string(text), "rchar: %d", &count)
		must(t, err)
		return count
	}
	before := bytesRead()
	n.run(strings.Repeat("write a 9000 x; sync a;", 10) + "sync a")
	if read := bytesRead() - before; read > size/8 {
		t.Errorf("ten small writes and their syncs have read %d bytes", read)
	}
}

func TestObserverSeesOperationsInNewDirectories(t *testing.T) {
	n := newNode(t)
	var got []string
	n.Observe(func(operation, file string) { got = append(got, operation+" "+file) })
	n.run("mkdir d; append d/a data; append d/a more; rename d/a d/b; truncate d/b 1; remove d/b; remove d/b?")
	n.Observe(nil)
	if want := []string{"create d", "create d/a", "rename d/b", "truncate d/b", "unlink d/b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A thread does not know where its append goes while others append, too.
func TestConcurrentSyncedAppendsSurvive(t *testing.T) {
	n := newNode(t)
	must(t, n.Record(func() time.Duration { return 0 }))
	withFlag := slices.Repeat([]string{"dappend log 3000*x"}, 100)
	withCall := slices.Repeat([]string{"append log 3000*y", "datasync log"}, 20)
	n.runThreads(withFlag, withFlag, withFlag, withCall)
	want := describe(t, n.dir)
	recording := n.Recorded()
	if loss := n.cut(durable.Cut{}); describe(t, n.dir) != want || len(loss.Kept) > 0 {
		t.Errorf("got %+v", loss)
	}
	if loss, err := recording.LoadAt(n.dir, recording.Flushes[len(recording.Flushes)-1], durable.Cut{}); describe(t, n.dir) != want || recording.Gap != "" {
		t.Errorf("recorded: got %+v, %v, %q", loss, err, recording.Gap)
	}
}

func TestShortWriteIsNoSync(t *testing.T) {
	n := newNode(t)
	n.runUnseen("append a 1")
	n.filter.Require(func() diskcalls.Drive { return nil }, filecall.Write)
	rule := n.filter.Apply(diskcalls.Rule{Calls: []string{filecall.Write}, First: 2, Errno: syscall.ENOSPC, IsShort: true})
	n.run("append a 23; append a 4567")
	rule.Remove()
	before := describe(t, n.dir)
	if loss := n.cut(durable.Cut{}); before != "a=12345" || describe(t, n.dir) != "a=1" || len(loss.Kept) > 0 {
		t.Errorf("%q becomes %q: %+v", before, describe(t, n.dir), loss)
	}
}
