package durable_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/test/support/needs"
)

// The programs of this file have one thread and few steps, so that little hides the effect of each call.
const (
	maxSteps   = 8
	firstSize  = 5 * 4096
	firstFiles = "append a 20480*o; append b 20480*o; utime a 1; utime b 2; xattr a old; pipe p"
	maxSetTime = 1000 // in seconds; a later time comes from the clock
)

// sketch generates a short program.
type sketch struct {
	random *rand.Rand
	steps  []string
	sizes  map[string]int // of the regular files
}

func (s *sketch) add(format string, args ...any) {
	s.steps = append(s.steps, strings.Split(fmt.Sprintf(format, args...), "; ")...)
}

func (s *sketch) pick(choices ...string) string { return choices[s.random.IntN(len(choices))] }

func (s *sketch) anyFile() string { return s.pick(slices.Sorted(maps.Keys(s.sizes))...) }

func (s *sketch) data(length int) string { return fmt.Sprintf("%d*%c", length, 'A'+len(s.steps)) }

func (s *sketch) step() {
	name := s.anyFile()
	switch s.random.IntN(8) {
	case 0:
		s.add("%s %s %d", s.pick("chmod", "utime", "xattr"), name, 3+len(s.steps))
	case 1, 2:
		s.changeName(name)
	case 3:
		s.add("%s", s.pick("sync "+name, "datasync "+name, "pretend "+name, "sync ."))
	default:
		s.changeData(name)
	}
}

func (s *sketch) changeData(name string) {
	size := s.sizes[name]
	offset := s.random.IntN(size)
	length := 1 + s.random.IntN(maxLength)
	switch verb := s.pick("write", "dsync", "osync", "store", "msync", "append", "dappend", "truncate", "reserve"); verb {
	case "store", "msync":
		s.add("%s %s %d %s", verb, name, offset, s.data(min(length, size-offset)))
	case "append", "dappend":
		s.add("%s %s %s", verb, name, s.data(length))
		s.sizes[name] += length
	case "truncate":
		s.add("truncate %s %d", name, offset+length)
		s.sizes[name] = offset + length
	case "reserve":
		s.add("reserve %s %d", name, size+length)
		s.sizes[name] += length
	default:
		s.add("%s %s %d %s", verb, name, offset, s.data(length))
		s.sizes[name] = max(size, offset+length)
	}
}

func (s *sketch) changeName(name string) {
	fresh := fmt.Sprint("f", len(s.steps))
	length := 1 + s.random.IntN(maxLength)
	switch verb := s.pick("rename", "pipe", "append", "tmpfile", "move"); verb {
	case "pipe":
		s.add("%s", s.pick("pipe "+fresh, "remove p?"))
		return
	case "rename":
		s.add("rename %s %s", name, fresh)
		length = s.sizes[name]
		delete(s.sizes, name)
	case "move":
		s.add("append ../%s %s; move ../%[1]s %[1]s", fresh, s.data(length))
	default:
		s.add("%s %s %s", verb, fresh, s.data(length))
	}
	s.sizes[fresh] = length
}

// newSketch ends some programs by syncing a file and its directory, and returns that file.
func newSketch(seed int) (steps []string, synced string) {
	s := &sketch{random: rand.New(rand.NewPCG(uint64(seed), 0)), sizes: map[string]int{"a": firstSize, "b": firstSize}}
	for range 2 + s.random.IntN(maxSteps-1) {
		s.step()
	}
	if s.random.IntN(4) == 0 {
		synced = s.anyFile()
		s.add("sync %s; sync .", synced)
	}
	return s.steps, synced
}

// fact is one property of a file, such as its mode or one of its sectors.
type fact struct{ file, property string }

func factsOf(t *testing.T, dir string) map[fact]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	facts := map[fact]string{}
	for _, entry := range slices.DeleteFunc(entries, os.DirEntry.IsDir) {
		name := entry.Name()
		info, err := entry.Info()
		must(t, err)
		facts[fact{name, "mode"}] = info.Mode().String()
		if !info.Mode().IsRegular() {
			continue
		}
		if seconds := info.ModTime().Unix(); seconds < maxSetTime {
			facts[fact{name, "time"}] = fmt.Sprint(seconds)
		}
		value := make([]byte, 16)
		if length, err := unix.Getxattr(filepath.Join(dir, name), "user.value", value); err == nil {
			facts[fact{name, "xattr"}] = string(value[:length])
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		facts[fact{name, "size"}] = fmt.Sprint(len(data))
		for i, sector := range slices.Collect(slices.Chunk(data, 512)) {
			facts[fact{name, fmt.Sprint("sector ", i)}] = string(sector)
		}
	}
	return facts
}

// lostFacts includes files that are back.
func lostFacts(before, after map[fact]string) map[fact]bool {
	lost := map[fact]bool{}
	for f, value := range before {
		if after[f] != value {
			lost[f] = true
		}
	}
	for f := range after {
		if f.property == "mode" && before[f] == "" {
			lost[f] = true
		}
	}
	return lost
}

func lostOnDrive(t *testing.T, pool *simdisk.Pool, steps []string) map[fact]bool {
	t.Helper()
	dir := t.TempDir()
	disk, err := pool.Create(dir)
	must(t, err)
	defer disk.Close()
	must(t, scriptCommand(t, dir, strings.Split(firstFiles, ";")).Run())
	must(t, disk.Sync())
	must(t, scriptCommand(t, dir, steps).Run())
	before := factsOf(t, dir)
	_, err = disk.Freeze(0, drive.Tear{})
	must(t, err)
	must(t, disk.Thaw())
	must(t, disk.Restore())
	return lostFacts(before, factsOf(t, dir))
}

// lostOnModel returns the losses of a plain power cut, and those of the last crash point.
func lostOnModel(t *testing.T, steps []string) map[string]map[fact]bool {
	t.Helper()
	n := newNode(t)
	n.runUnseen(firstFiles)
	must(t, n.Record(func() time.Duration { return 0 }))
	n.runThreads(steps)
	before := factsOf(t, n.dir)
	recording := n.Recorded()
	if loss := n.cut(durable.Cut{}); len(loss.Kept) > 0 || recording.Gap != "" {
		t.Errorf("%q are unexplained, and the gap is %q", loss.Kept, recording.Gap)
	}
	live := lostFacts(before, factsOf(t, n.dir))
	_, err := recording.LoadAt(n.dir, recording.Flushes[len(recording.Flushes)-1], durable.Cut{})
	must(t, err)
	return map[string]map[fact]bool{"the model": live, "the recording": lostFacts(before, factsOf(t, n.dir))}
}

// TestModelLosesWhatTheDriveLoses allows the model to lose more, as other file systems do, but nothing of a synced file.
func TestModelLosesWhatTheDriveLoses(t *testing.T) {
	needs.Long(t)
	needs.Disks(t)
	pool, err := simdisk.NewPool(t.Context())
	must(t, err)
	defer pool.Close()
	losses := 0
	for seed := range 3 * *programCount {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			steps, synced := newSketch(seed)
			script := strings.Join(steps, "; ")
			onDrive := lostOnDrive(t, pool, steps)
			losses += min(1, len(onDrive))
			for disk, lost := range lostOnModel(t, steps) {
				for f := range onDrive {
					if !lost[f] {
						t.Fatalf("%s keeps %v, and the drive loses it: %s", disk, f, script)
					}
				}
				for f := range lost {
					if f.file == synced || synced != "" && f.property == "mode" {
						t.Fatalf("%s loses %v, which was synced: %s", disk, f, script)
					}
				}
			}
		})
	}
	wantLosses(t, losses)
}

func TestSyncsSaveOnlyTheirPart(t *testing.T) {
	for script, want := range map[string]string{
		"write a 0 x; dsync a 8192 y":             "a sector 0",
		"store a 0 x; msync a 8192 y":             "a sector 0",
		"store a 8192 x; msync a 0 y":             "a sector 16",
		"append a x; dsync a 0 y":                 "a sector 40, a size",
		"append a x; dsync a 24576 y":             "a sector 40",
		"truncate a 9000; dsync a 0 y":            "",
		"truncate a 90000; msync a 0 y":           "",
		"chmod a 4; utime a 9; xattr a new":       "a mode, a time, a xattr",
		"chmod a 4; utime a 9; datasync a":        "a mode, a time",
		"chmod a 4; utime a 9; xattr a x; sync a": "",
		"chmod a 4; rename a c; sync .":           "",
		"write a 0 x; utime a 9; sync .":          "a sector 0",
	} {
		for disk, lost := range lostOnModel(t, strings.Split(script, ";")) {
			var got []string
			for f := range lost {
				got = append(got, f.file+" "+f.property)
			}
			slices.Sort(got)
			if strings.Join(got, ", ") != want {
				t.Errorf("%s: %s loses %q, want %q", script, disk, got, want)
			}
		}
	}
}
