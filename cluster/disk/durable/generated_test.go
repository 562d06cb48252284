package durable_test

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/test/support/needs"
)

var programCount = flag.Int("programs", 20, "the number of generated programs")

// The shape of a generated program. Each thread has its own files in shared directories, and its own part of one shared file.
const (
	threadCount    = 3
	stepsPerThread = 40
	maxLength      = 6000
	sharedPart     = 3000
	unknown        = 0xff // a byte that may have any value after a cut
)

var installed = fmt.Sprintf("mkdir d; mkdir e; append shared %d*o", threadCount*sharedPart)

// file is what POSIX promises about a file, if its sync also saves its new name.
type file struct {
	data     []byte
	promised []byte   // the start of its contents
	names    []string // now
	maybe    []string // a cut leaves it under one of them; nil if it may vanish
	certain  []string
}

func (f *file) write(offset int, data []byte, isSync bool) {
	end := offset + len(data)
	f.data = append(f.data, make([]byte, max(0, end-len(f.data)))...)
	copy(f.data[offset:], data)
	if isSync {
		f.promised = append(f.promised, bytes.Repeat([]byte{unknown}, max(0, end-len(f.promised)))...)
	} else {
		data = bytes.Repeat([]byte{unknown}, len(data))
	}
	copy(f.promised[min(offset, len(f.promised)):], data)
}

// thread generates the steps of one thread.
type thread struct {
	random *rand.Rand
	number int
	steps  []string
	files  map[string]*file // by name
	shared *file
	absent []string // names whose removal is synced
	freed  []string // names whose removal is not
}

func (g *thread) add(format string, args ...any) {
	g.steps = append(g.steps, fmt.Sprintf(format, args...))
}

func (g *thread) newName() string {
	return filepath.Join([]string{".", "d", "e"}[g.random.IntN(3)], fmt.Sprint("f", g.number, "-", len(g.steps)))
}

func (g *thread) anyName() string {
	names := slices.Sorted(maps.Keys(g.files))
	return names[g.random.IntN(len(names))]
}

func (g *thread) newData(limit int) string {
	return fmt.Sprintf("%d*%c", 1+g.random.IntN(limit), 'A'+g.random.IntN(26))
}

func (g *thread) step() {
	switch choice := g.random.IntN(10); {
	case len(g.files) == 0 || choice == 0:
		name, data := g.newName(), g.newData(maxLength)
		g.add([]string{"append %s %s", "tmpfile %s %s"}[g.random.IntN(2)], name, data)
		g.files[name] = &file{data: dataOf(data), names: []string{name}}
	case choice <= 4:
		g.changeData(g.anyName())
	case choice == 5:
		g.changeShared()
	case choice <= 7:
		g.changeName(g.anyName())
	default:
		g.sync(g.anyName())
	}
}

func (g *thread) changeData(name string) {
	f := g.files[name]
	offset := g.random.IntN(len(f.data) + 1)
	switch verb := []string{"append", "write", "dsync", "store", "msync", "copy", "truncate"}[g.random.IntN(7)]; {
	case verb == "truncate":
		g.add("truncate %s %d", name, offset)
		f.data = f.data[:offset]
		f.promised = f.promised[:min(offset, len(f.promised))]
	case verb == "copy":
		if from := g.anyName(); g.files[from] != f && len(g.files[from].data) > 0 {
			g.add("copy %s %d %s %d", name, offset, from, len(g.files[from].data))
			f.write(offset, g.files[from].data, false)
		}
	case verb == "append" || offset == len(f.data) && verb != "dsync":
		data := g.newData(maxLength)
		verb = []string{"append", "dappend"}[g.random.IntN(2)]
		g.add("%s %s %s", verb, name, data)
		f.write(len(f.data), dataOf(data), verb == "dappend")
	default:
		data := g.newData(maxLength)
		if verb == "store" || verb == "msync" {
			data = g.newData(len(f.data) - offset)
		}
		g.add("%s %s %d %s", verb, name, offset, data)
		f.write(offset, dataOf(data), verb == "dsync" || verb == "msync")
	}
}

func (g *thread) changeShared() {
	offset := g.random.IntN(sharedPart)
	data := g.newData(sharedPart - offset)
	offset += g.number * sharedPart
	verb := []string{"write", "dsync", "store", "msync"}[g.random.IntN(4)]
	g.add("%s shared %d %s", verb, offset, data)
	isSync := verb == "dsync" || verb == "msync"
	if !isSync && g.random.IntN(2) == 0 {
		g.add("sync shared")
		isSync = true
	}
	g.shared.write(offset, dataOf(data), isSync)
}

func (g *thread) changeName(name string) {
	f := g.files[name]
	target := g.newName()
	switch g.random.IntN(4) {
	case 0:
		g.add("remove %s", name)
		g.dropName(name)
		f.maybe = nil
		return
	case 1:
		g.add("link %s %s", name, target)
	default:
		if other := g.anyName(); g.files[other] != f && g.random.IntN(2) == 0 {
			target = other
			g.files[other].maybe = nil
			g.dropName(other)
		}
		g.add("rename %s %s", name, target)
		g.dropName(name)
	}
	g.files[target] = f
	f.names = append(f.names, target)
	if f.maybe != nil {
		f.maybe = append(f.maybe, target)
	}
}

func (g *thread) dropName(name string) {
	f := g.files[name]
	isName := func(other string) bool { return other == name }
	f.names = slices.DeleteFunc(f.names, isName)
	f.certain = slices.DeleteFunc(f.certain, isName)
	delete(g.files, name)
	g.freed = append(g.freed, name)
}

func (g *thread) sync(name string) {
	if g.random.IntN(3) > 0 {
		f := g.files[name]
		verb := []string{"sync", "datasync"}[g.random.IntN(2)]
		g.add("%s %s", verb, name)
		f.promised = bytes.Clone(f.data)
		if verb == "sync" && f.maybe == nil && len(f.names) == 1 {
			f.maybe = []string{name}
		}
		return
	}
	dir := filepath.Dir(name)
	g.add("sync %s", dir)
	for other, f := range g.files {
		if filepath.Dir(other) == dir {
			f.certain = append(f.certain, other)
		}
	}
	for _, other := range g.freed {
		if filepath.Dir(other) == dir && g.files[other] == nil {
			g.absent = append(g.absent, other)
		}
	}
}

// program is the threads of one seed.
type program []*thread

func generate(seed int) (p program) {
	contents := bytes.Repeat([]byte("o"), threadCount*sharedPart)
	shared := &file{data: contents, promised: bytes.Clone(contents), certain: []string{"shared"}}
	for number := range threadCount {
		g := &thread{random: rand.New(rand.NewPCG(uint64(seed), uint64(number))), number: number, files: map[string]*file{}, shared: shared}
		for len(g.steps) < stepsPerThread {
			g.step()
		}
		p = append(p, g)
	}
	return p
}

func (p program) steps() (threads [][]string) {
	for _, g := range p {
		threads = append(threads, g.steps)
	}
	return threads
}

// check reports whether a cut has also taken something.
func (p program) check(t *testing.T, disk, dir string) (hasLost bool) {
	t.Helper()
	for _, g := range p {
		for name, f := range g.files {
			data, err := os.ReadFile(filepath.Join(dir, name))
			hasLost = hasLost || err != nil || !bytes.Equal(data, f.data)
		}
		for _, f := range append(slices.Collect(maps.Values(g.files)), g.shared) {
			survives := func(name string) bool { return f.isAt(filepath.Join(dir, name)) }
			isMissing := func(name string) bool { return !survives(name) }
			if slices.ContainsFunc(f.certain, isMissing) || f.maybe != nil && !slices.ContainsFunc(f.maybe, survives) {
				t.Errorf("%s: synced data of %q is lost after\n%s", disk, f.names, strings.Join(g.steps, "\n"))
			}
		}
		for _, name := range g.absent {
			if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
				t.Errorf("%s: %s is back after\n%s", disk, name, strings.Join(g.steps, "\n"))
			}
		}
	}
	return hasLost
}

func (f *file) isAt(path string) bool {
	data, err := os.ReadFile(path)
	if err != nil || len(data) < len(f.promised) {
		return false
	}
	for i, want := range f.promised {
		if want != unknown && data[i] != want {
			return false
		}
	}
	return true
}

func wantLosses(t *testing.T, losses int) {
	t.Helper()
	if losses < *programCount/2 {
		t.Errorf("only %d of %d cuts took anything", losses, *programCount)
	}
}

func TestSyncedDataSurvivesInTheModel(t *testing.T) {
	states := []durable.State{durable.OnlySynced, durable.WithMetadata, durable.WithLastWrite, durable.Torn}
	losses := 0
	for seed := range *programCount {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := generate(seed)
			n := newNode(t)
			n.runUnseen(installed)
			must(t, n.Record(func() time.Duration { return 0 }))
			n.runThreads(p.steps()...)
			recording := n.Recorded()
			if recording.Gap != "" {
				t.Fatal(recording.Gap)
			}
			loss := n.cut(durable.Cut{State: states[seed%len(states)], TearsAppends: true, Seed: uint64(seed)})
			if len(loss.Kept) > 0 {
				t.Errorf("%q are unexplained", loss.Kept)
			}
			if p.check(t, "the model", n.dir) {
				losses++
			}
			for _, state := range states {
				_, err := recording.LoadAt(n.dir, recording.Flushes[len(recording.Flushes)-1], durable.Cut{State: state, TearsAppends: true, Seed: uint64(seed)})
				must(t, err)
				p.check(t, fmt.Sprint("recorded state ", state), n.dir)
			}
		})
	}
	wantLosses(t, losses)
}

// TestSyncedDataSurvivesOnTheDrive shows that real ext4 keeps the same promises, for the same programs.
func TestSyncedDataSurvivesOnTheDrive(t *testing.T) {
	needs.Disks(t)
	pool, err := simdisk.NewPool(t.Context())
	must(t, err)
	defer pool.Close()
	losses := 0
	for seed := range *programCount {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := generate(seed)
			dir := t.TempDir()
			disk, err := pool.Create(dir)
			must(t, err)
			defer disk.Close()
			must(t, scriptCommand(t, dir, strings.Split(installed, ";")).Run())
			must(t, disk.Sync())
			must(t, scriptCommand(t, dir, p.steps()...).Run())
			_, err = disk.Freeze(0, drive.Tear{IsTorn: seed%2 == 1, Seed: uint64(seed)})
			must(t, err)
			must(t, disk.Thaw())
			must(t, disk.Restore())
			if p.check(t, "the drive", dir) {
				losses++
			}
		})
	}
	wantLosses(t, losses)
}
