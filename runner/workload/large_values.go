package workload

import (
	"fmt"
	"math"
	"strings"
)

const (
	// largeOperations bounds the large values of a cycle to about 11 MB. That fills the write buffers of most storage engines, and stays far
	// below the growth that counts as a leak.
	largeOperations = 1000
	// The sizes of large values, in bytes.
	minPadding = 1 << 10
	maxPadding = maxValue - 1<<10
)

// planLargeValues plans commits that need several pages and several writes. Overwrites and deletes leave work for compactions. It has no
// reads, so an error at a read of a file meets the service's own work.
func planLargeValues(p *planner) []step {
	steps := planDeletes(p)
	text := p.randomText(2 * maxPadding)
	for i := range steps {
		if p.Rand.IntN(2) == 0 {
			steps[i] = p.write(p.hotKey())
		}
		if i < largeOperations && p.Rand.IntN(4) > 0 {
			size := int(minPadding * math.Pow(maxPadding/minPadding, p.Rand.Float64()))
			offset := p.Rand.IntN(maxPadding)
			steps[i].value += text[offset:offset+size] + "."
		}
	}
	return steps
}

// randomText returns words that hardly compress.
func (p *planner) randomText(size int) string {
	var text strings.Builder
	for text.Len() < size {
		fmt.Fprintf(&text, " %x%x", p.Rand.Uint64(), p.Rand.Uint64())
	}
	return text.String()
}
