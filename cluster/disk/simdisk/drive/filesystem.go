package drive

import (
	"strconv"
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// MaxRequest is the size of the largest read or write, in bytes.
const MaxRequest = 128 << 10

// fileSystem has one file per drive, whose name is the drive's id. A drive ends when its file is closed.
type fileSystem struct {
	fuse.RawFileSystem

	mu     sync.Mutex // guards the fields below
	drives map[uint64]*drive
	lastID uint64
}

func newFileSystem() *fileSystem {
	return &fileSystem{RawFileSystem: fuse.NewDefaultRawFileSystem(), drives: map[uint64]*drive{}, lastID: fuse.FUSE_ROOT_ID}
}

func (f *fileSystem) add(d *drive) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastID++
	f.drives[f.lastID] = d
	return f.lastID
}

func (f *fileSystem) drive(id uint64) *drive {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.drives[id]
}

// with passes a request to a drive.
func (f *fileSystem) with(id uint64, do func(*drive) syscall.Errno) fuse.Status {
	if d := f.drive(id); d != nil {
		return fuse.Status(do(d))
	}
	return fuse.ENOENT
}

func (f *fileSystem) attributes(id uint64, a *fuse.Attr) fuse.Status {
	if a.Ino, a.Nlink, a.Mode = id, 1, fuse.S_IFDIR|0o700; id == fuse.FUSE_ROOT_ID {
		return fuse.OK
	}
	return f.with(id, func(d *drive) syscall.Errno {
		a.Mode, a.Size = fuse.S_IFREG|0o600, uint64(d.layout.Size)
		return 0
	})
}

// Lookup implements fuse.RawFileSystem, as do the methods below.
func (f *fileSystem) Lookup(_ <-chan struct{}, _ *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	out.NodeId, _ = strconv.ParseUint(name, 10, 64) // no drive has the id 0
	return f.attributes(out.NodeId, &out.Attr)
}

func (f *fileSystem) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	return f.attributes(in.NodeId, &out.Attr)
}

func (f *fileSystem) StatFs(_ <-chan struct{}, _ *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	out.Bsize = BlockSize
	return fuse.OK
}

func (f *fileSystem) Open(_ <-chan struct{}, _ *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	out.OpenFlags = fuse.FOPEN_DIRECT_IO // the kernel must cache nothing between the loop device and the drive
	return fuse.OK
}

func (f *fileSystem) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.drives, in.NodeId)
}

func (f *fileSystem) Read(_ <-chan struct{}, in *fuse.ReadIn, buffer []byte) (fuse.ReadResult, fuse.Status) {
	if status := f.with(in.NodeId, func(d *drive) syscall.Errno { return d.read(int64(in.Offset), buffer) }); !status.Ok() {
		return nil, status
	}
	return fuse.ReadResultData(buffer), fuse.OK
}

func (f *fileSystem) Write(_ <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	return uint32(len(data)), f.with(in.NodeId, func(d *drive) syscall.Errno { return d.write(int64(in.Offset), data) })
}

// Fallocate is how a loop device discards blocks and writes zeros.
func (f *fileSystem) Fallocate(_ <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	return f.with(in.NodeId, func(d *drive) (errno syscall.Errno) {
		if in.Offset%BlockSize == 0 && in.Length%BlockSize == 0 {
			d.erase(int64(in.Offset/BlockSize), int64(in.Length/BlockSize))
			return 0
		}
		zeros := make([]byte, min(in.Length, MaxRequest))
		for done := uint64(0); done < in.Length && errno == 0; done += MaxRequest {
			errno = d.write(int64(in.Offset+done), zeros[:min(in.Length-done, MaxRequest)])
		}
		return errno
	})
}

func (f *fileSystem) Fsync(_ <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return f.with(in.NodeId, (*drive).flush)
}
