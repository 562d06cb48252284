package crashnode

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Limits of a fileSampler. Its pause grows with the cost of a sample, and doubles whenever the samples are too many.
const (
	minSamplePause    = 2 * time.Millisecond
	samplePauseFactor = 20
	maxSampledFiles   = 200_000 // in all samples
)

// fileSampler lists the files of a node at intervals during a recording. Data that is never synced does not reach the recorded drive, so
// only these lists can show that a crash point has lost it.
type fileSampler struct {
	disk    *simdisk.Disk
	elapsed func() time.Duration
	samples []fileSample // in the order of time
	files   int
}

type fileSample struct {
	simdisk.Inventory
	began, ended time.Duration
}

// start samples until stop is called.
func (s *fileSampler) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for least := minSamplePause; wait.Sleep(ctx, max(least, samplePauseFactor*s.sample())); {
			if s.files > maxSampledFiles {
				s.thinOut()
				least *= 2
			}
		}
	}()
	return func() {
		cancel()
		<-ended
		s.sample()
	}
}

// sample lists the files once, and returns how long that took.
func (s *fileSampler) sample() time.Duration {
	began := s.elapsed()
	sample := fileSample{Inventory: s.disk.Inventory(), began: began, ended: s.elapsed()}
	s.samples = append(s.samples, sample)
	s.files += 1 + sample.Len()
	return sample.ended - began
}

func (s *fileSampler) thinOut() {
	var kept []fileSample
	s.files = 0
	for i := 0; i < len(s.samples); i += 2 {
		kept = append(kept, s.samples[i])
		s.files += 1 + s.samples[i].Len()
	}
	s.samples = kept
}

// undone returns the changes that a crash at the given time has undone. It compares the mounted disk with the last sample before that time
// and the first sample after it. A recording that was read from a file has no samples, so the result is nil.
func (s *fileSampler) undone(at time.Duration) []history.UnsyncedFile {
	earlier := slices.IndexFunc(s.samples, func(sample fileSample) bool { return sample.ended > at }) - 1
	later := slices.IndexFunc(s.samples, func(sample fileSample) bool { return sample.began >= at })
	if last := len(s.samples) - 1; last >= 0 && s.samples[last].ended <= at { // the workload had ended
		earlier = last
		later = last
	}
	if earlier < 0 || later < 0 {
		return nil
	}
	return simdisk.Undone(s.samples[earlier].Inventory, s.samples[later].Inventory, s.disk.Inventory(), 0)
}
