package nodelog

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Limits of the stamps of one log. When they are too many, every other one goes.
const (
	maxStamps  = 1 << 15
	resolution = time.Millisecond
)

// Stamp says when the output from an offset on has arrived.
type Stamp struct {
	Offset   int64
	UnixNano int64
	IsStart  bool // a run of the node begins here
}

type stamps []Stamp

func (all *stamps) add(s Stamp) {
	if n := len(*all); n > 0 && !s.IsStart && s.UnixNano-(*all)[n-1].UnixNano < int64(resolution) {
		return
	}
	if len(*all) >= maxStamps {
		position := 0
		*all = slices.DeleteFunc(*all, func(old Stamp) bool {
			position++
			return position%2 == 0 && (!old.IsStart || position < maxStamps/2)
		})
	}
	*all = append(*all, s)
}

// cut moves the starts beyond a size to the end of the log, and removes the other stamps there.
func (all *stamps) cut(size int64) {
	*all = slices.DeleteFunc(*all, func(s Stamp) bool { return s.Offset > size && !s.IsStart })
	for i := range *all {
		(*all)[i].Offset = min((*all)[i].Offset, size)
	}
}

// stampsPath is hidden, because programs read the folder of the logs.
func stampsPath(log string) string {
	return filepath.Join(filepath.Dir(log), "."+filepath.Base(log)+".times")
}

func (all *stamps) write(log string) error {
	data, err := binary.Append(nil, binary.LittleEndian, []Stamp(*all))
	if err != nil {
		return err
	}
	return os.WriteFile(stampsPath(log), data, 0o644)
}

// ReadStamps returns the stamps of a closed log in order, or none if it has none.
func ReadStamps(log string) []Stamp {
	data, _ := os.ReadFile(stampsPath(log)) // the log of an existing service has no times
	all := make([]Stamp, len(data)/binary.Size(Stamp{}))
	if binary.Read(bytes.NewReader(data), binary.LittleEndian, all) != nil {
		return nil
	}
	return all
}
