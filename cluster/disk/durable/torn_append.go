package durable

import (
	"errors"
	"math/rand/v2"
	"os"
)

const sectorSize = 512

// The shapes of a torn append. The seed selects them in turn, so that a few crash points have all.
const (
	zeroedEnd = iota
	zeroedSectors
	shortened
	shapes
)

// maxScattered bounds the sectors that survive or not one by one. All later ones are lost.
const maxScattered = 256

// TearAppend loses at least one sector of the bytes in a range at the end of a file. Lost bytes are missing or read as zeros.
func TearAppend(file *os.File, from, to int64, seed uint64) error {
	random := rand.New(rand.NewPCG(seed, 1))
	first, last := from/sectorSize, (to-1)/sectorSize
	end := from
	switch {
	case first == last:
	case seed%shapes == zeroedSectors:
		last = min(last, first+maxScattered)
		end = min(to, (last+1)*sectorSize)
		certain := first + random.Int64N(last-first)
		for sector := first; sector <= last; sector++ {
			if sector != certain && random.IntN(2) == 0 {
				continue
			}
			at := max(from, sector*sectorSize)
			if _, err := file.WriteAt(make([]byte, min(to, (sector+1)*sectorSize)-at), at); err != nil {
				return err
			}
		}
	default:
		if end = (last - random.Int64N(last-first)) * sectorSize; seed%shapes == shortened {
			to = end
		}
	}
	return errors.Join(file.Truncate(end), file.Truncate(to))
}
