// Package gcpace paces the garbage collector of a program whose heap is small most of the time. Go's default would collect too often
// then, and a fixed high percentage would multiply a large heap.
package gcpace

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const minPercent = 50

// Budget is the garbage that may gather between two collections.
type Budget struct {
	Bytes      uint64
	MaxPercent int // of the live heap; the first use of a page costs more than a collection of a small heap
}

// Apply adapts the garbage collector to the size of the heap, now and after each collection.
func (b Budget) Apply() { b.adapt(0) }

// adapt runs again after the next collection, which frees the unused object.
func (b Budget) adapt(live uint64) {
	debug.SetGCPercent(b.percent(live))
	runtime.AddCleanup(new(*int), func(sample []metrics.Sample) {
		metrics.Read(sample)
		b.adapt(sample[0].Value.Uint64())
	}, []metrics.Sample{{Name: "/gc/heap/live:bytes"}})
}

func (b Budget) percent(live uint64) int {
	return int(min(max(100*b.Bytes/max(live, 1), minPercent), uint64(b.MaxPercent)))
}
