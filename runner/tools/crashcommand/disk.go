package crashcommand

import (
	"os"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

const blockSize = 4096

func blocksIn(size int64) int64 { return (size + blockSize - 1) / blockSize }

// disk counts the blocks that a command takes, on a disk that had some room at its start and then stays full.
//
// A freed block does not come back: ext4 keeps it for root, and any other writer may take it. So with no room, "echo new >settings" leaves
// an empty file. With room for one block and content for two, the write stores 4096 bytes, and the next one fails.
type disk struct {
	room, used int64
}

// take accounts for a call. The decision is the zero value if the call fits.
func (d *disk) take(a *filecall.Access) (decision seccomp.Decision, err error) {
	switch {
	case a.Name == filecall.Write && !a.PunchesHole():
		return d.write(a, a.Targets[0])
	case a.Name == filecall.Mkdir && d.used >= d.room:
		decision.Errno = unix.ENOSPC
	case a.Name == filecall.Mkdir:
		d.used++
	}
	return decision, nil
}

func allocated(t filecall.Target) int64 {
	const unit = 512 // stat(2)
	return blocksIn(t.Stat.Blocks * unit)
}

// write stores the bytes that fit, as Linux does.
func (d *disk) write(a *filecall.Access, t filecall.Target) (decision seccomp.Decision, err error) {
	span := a.Written()
	if span.Length <= 0 || span.Offset < 0 {
		return decision, nil
	}
	used := d.used
	for _, h := range holes(a.File, t, span.Offset/blockSize, blocksIn(span.Offset+span.Length)) {
		used += h.end - h.first
		if used <= d.room {
			continue
		}
		fitting := (h.end-(used-d.room))*blockSize - span.Offset
		if _, showsBytes := a.Call().Span(); showsBytes && fitting > 0 {
			d.used = d.room
			decision.Result, err = diskcalls.WritePart(a.Call(), fitting)
		}
		if decision.Result == 0 {
			decision.Errno = unix.ENOSPC
		}
		return decision, err
	}
	d.used = used
	return decision, nil
}

// hole is a range of blocks that a file lacks.
type hole struct{ first, end int64 }

// holes returns those within a range. Blocks beyond the size of a file were reserved with fallocate.
func holes(link string, t filecall.Target, first, end int64) (all []hole) {
	size := blocksIn(t.Stat.Size)
	if allocated(t) < size {
		all = innerHoles(link, first, min(end, size))
	}
	if first = max(first, size, allocated(t)); first < end {
		all = append(all, hole{first, end})
	}
	return all
}

// innerHoles finds none in a file that cannot be read.
func innerHoles(link string, first, end int64) (all []hole) {
	file, err := os.Open(link)
	if err != nil {
		return nil
	}
	defer file.Close()
	for first < end {
		from, err := file.Seek(first*blockSize, unix.SEEK_HOLE)
		if err != nil || blocksIn(from) >= end {
			break
		}
		first = end
		if to, err := file.Seek(from, unix.SEEK_DATA); err == nil {
			first = min(end, blocksIn(to))
		}
		all = append(all, hole{blocksIn(from), first})
	}
	return all
}
