package crashpoints

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/internal/sys/simdisk/drive"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestSamplePrefersRareOperations(t *testing.T) {
	const writes = 5000
	var r recording
	var log operationLog
	for at := range time.Duration(writes) {
		r.Disk.Flushes = append(r.Disk.Flushes, drive.Flush{At: at})
		log.note("create", fmt.Sprint("row-", int(at)), interval{at, at})
	}
	log.note("unlink", "wal-0007", interval{3333, 3333})
	r.Operations = log.after(writes)
	points := rareFirst(r.list(true))
	near := slices.DeleteFunc(slices.Clone(points), func(p Point) bool { return p.Near == "" })
	if len(points) != maxFlushes || !points[len(points)-1].IsEnd || len(near) != flushesBefore+flushesAfter ||
		points[flushesBefore].Flush != 3334 || points[0].Near != "unlink wal-*" {
		t.Errorf("got %v", points)
	}
	if all := r.list(false); len(all) != writes {
		t.Errorf("%d of %d flushes are listed without sampling", len(all), writes)
	}
}

func TestRecordingWaitsForRareOperations(t *testing.T) {
	for period, want := range map[int]int{1: maxWrites, 300: minWrites, 1000: patience * 1000, maxWrites: maxWrites} {
		var r recorder
		writes := 0
		for writes < maxWrites && !r.hasSeenEnough(writes) {
			if writes++; writes%period == 0 {
				r.log.note("rename", "wal", interval{time.Duration(writes), time.Duration(writes)})
			}
		}
		if writes != want {
			t.Errorf("with a rename in %d writes, it ends after %d, want %d", period, writes, want)
		}
	}
}
