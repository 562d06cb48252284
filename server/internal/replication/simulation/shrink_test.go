//go:build integration

package simulation

import "slices"

// Shrink removes steps from a history as long as it fails.
func Shrink(c Config, steps []Step) []Step {
	for size := len(steps) / 2; size > 0; {
		removed := false
		for from := 0; from+size <= len(steps); {
			shorter := slices.Delete(slices.Clone(steps), from, from+size)
			if Run(c, shorter) != nil {
				steps, removed = shorter, true
			} else {
				from += size
			}
		}
		if !removed {
			size /= 2
		}
	}
	return steps
}
