package cli

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// The heap of a server is small at first, because most data is in SQLite's cache outside of it, so Go's default would collect too often.
// With a high percentage, a large heap would take much memory, and the first use of a page costs more than the collections save.
const (
	wantedGarbage              = 24 << 20 // bytes between two collections
	minGCPercent, maxGCPercent = 50, 400
)

// gcPercent returns the setting of the garbage collector for a number of live bytes.
func gcPercent(live uint64) int {
	percent := 100 * wantedGarbage / float64(max(live, 1))
	return int(min(max(percent, minGCPercent), maxGCPercent))
}

// limitGarbage adapts the garbage collector to the size of the heap, now and after each collection.
func limitGarbage() { adaptCollector(0) }

// adaptCollector runs again after the next collection, which frees the unused object.
func adaptCollector(live uint64) {
	debug.SetGCPercent(gcPercent(live))
	runtime.AddCleanup(new(*int), func(sample []metrics.Sample) {
		metrics.Read(sample)
		adaptCollector(sample[0].Value.Uint64())
	}, []metrics.Sample{{Name: "/gc/heap/live:bytes"}})
}
