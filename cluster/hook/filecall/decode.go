package filecall

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
)

// Call is a system call that a thread has entered.
type Call struct {
	Name   string // empty if the call is not known
	Thread int
	// Paths are its files in the node's directory, as this process sees them. A call without any does not concern the node's disk.
	Paths []string
	// IsStep reports whether the call changes or syncs a file. An open does if it creates or empties one.
	IsStep bool
	// IsFutile reports whether the call will fail by itself, such as the removal of a missing file.
	IsFutile bool

	system  *SystemCall
	args    [6]uint64
	creates bool
}

// Decoder decodes the calls of one run of a node.
type Decoder struct {
	Logs *TextLogs

	givenDir string // may have links
	files    nodepath.Finder
	byNumber map[int]*SystemCall
}

// NewDecoder returns a decoder for the files in a directory.
func NewDecoder(dir string) *Decoder {
	resolved, _ := filepath.EvalSymlinks(dir) // as the kernel shows it
	d := &Decoder{Logs: &TextLogs{}, givenDir: dir, files: nodepath.Finder{Dir: cmp.Or(resolved, dir)}, byNumber: map[int]*SystemCall{}}
	for _, c := range systemCalls() {
		d.byNumber[c.Number] = &c
	}
	return d
}

// Dir returns the node's directory without links.
func (d *Decoder) Dir() string { return d.files.Dir }

// Name returns the call behind a system call, or "". Unlike Decode, it costs nothing.
func (d *Decoder) Name(number int) string {
	if system := d.byNumber[number]; system != nil {
		return system.Name
	}
	return ""
}

// Decode finds the files of a system call.
func (d *Decoder) Decode(thread, number int, args [6]uint64) Call {
	return d.withFiles(d.withoutFiles(thread, number, args))
}

func (d *Decoder) withoutFiles(thread, number int, args [6]uint64) Call {
	return Call{Name: d.Name(number), Thread: thread, system: d.byNumber[number], args: args}
}

func (d *Decoder) withFiles(c Call) Call {
	if c.Name == "" || c.Name == Send {
		return c
	}
	c.IsStep = c.Name != Read && c.system.Number != unix.SYS_FALLOCATE
	for i, at := range c.system.files {
		path, ok := d.find(c, at)
		if !ok {
			continue
		}
		c.Paths = append(c.Paths, path)
		if i == 0 && at.path != none {
			c.predict(path)
		}
	}
	return c
}

// predict looks whether the file of a call exists.
func (c *Call) predict(path string) {
	exists := doesExist(path)
	if c.Name != Open {
		c.IsFutile = !exists
		return
	}
	flags := c.openFlags()
	mayCreate := flags&unix.O_CREAT != 0
	c.creates = mayCreate && !exists
	c.IsStep = c.creates || flags&unix.O_TRUNC != 0
	c.creates = c.creates || flags&unix.O_TMPFILE == unix.O_TMPFILE // a file without a name is no step
	if exists {
		c.IsFutile = mayCreate && flags&unix.O_EXCL != 0
	} else {
		c.IsFutile = !mayCreate || !doesExist(filepath.Dir(path))
	}
}

func doesExist(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func (c Call) openFlags() uint64 {
	if c.system.Flags == 0 {
		return ChangingFlags | unix.O_WRONLY
	}
	return c.args[c.system.Flags]
}

// find returns the path of an argument as this process sees it, if it is in the directory.
func (d *Decoder) find(c Call, at position) (string, bool) {
	if at.path == none {
		path, ok := d.files.Descriptor(c.Thread, c.descriptorAt(at))
		return strings.TrimSuffix(path, deleted), ok
	}
	path := c.resolve(at)
	if name, ok := nodepath.Below(d.givenDir, path); ok {
		path = filepath.Join(d.files.Dir, name)
	}
	return d.files.Path(c.Thread, path)
}

// deleted ends the link to an open file that has no name any more.
const deleted = " (deleted)"

// Descriptor returns the open file of a read, write or sync.
func (c Call) Descriptor() int { return c.descriptorAt(c.system.files[0]) }

func (c Call) descriptorAt(at position) int {
	if at.descriptor == none {
		return unix.AT_FDCWD
	}
	return int(int32(c.args[at.descriptor]))
}

// resolve returns the absolute path, or "" if the argument is invalid.
func (c Call) resolve(at position) string {
	path := unix.ByteSliceToString(ReadMemory(c.Thread, c.args[at.path], unix.PathMax))
	link := c.link(c.descriptorAt(at))
	if rest, isOwn := strings.CutPrefix(path, "/proc/self/fd/"); isOwn { // an old way to name a file in an open folder
		descriptor, name, _ := strings.Cut(rest, "/")
		link = procPath(c.Thread, "fd/"+descriptor)
		path = cmp.Or(name, ".")
	}
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	base, err := os.Readlink(link)
	if err != nil || !filepath.IsAbs(base) {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(base, deleted), path)
}

func (c Call) link(descriptor int) string {
	if descriptor == unix.AT_FDCWD {
		return procPath(c.Thread, "cwd")
	}
	return procPath(c.Thread, "fd/"+strconv.Itoa(descriptor))
}

// Sends reports whether the call writes to a socket that can reach another machine.
func (c Call) Sends() bool {
	if c.system == nil || !c.system.canSend || len(c.Paths) > 0 {
		return false
	}
	var protocol [32]byte
	_, err := unix.Getxattr(c.link(c.Descriptor()), "system.sockprotoname", protocol[:])
	name := unix.ByteSliceToString(protocol[:])
	return err == nil && (strings.Contains(name, "TCP") || strings.Contains(name, "UDP"))
}

// openFile is the state of the descriptor of a call.
type openFile struct {
	offset int64
	flags  uint64
}

func (c Call) openFile() openFile { return readOpenFile(c.Thread, c.Descriptor()) }

// readOpenFile returns zeros if the descriptor is closed.
func readOpenFile(thread, descriptor int) (f openFile) {
	const infoSize = 64 // the first two lines
	info := readProc(thread, "fdinfo/"+strconv.Itoa(descriptor), 0, infoSize)
	for line := range strings.Lines(string(info)) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); name {
		case "pos":
			f.offset, _ = strconv.ParseInt(value, 10, 64)
		case "flags":
			f.flags, _ = strconv.ParseUint(value, 8, 32)
		}
	}
	return f
}

// isRunning reports whether the thread still waits within the call. One that is on a CPU counts as having returned.
func (c Call) isRunning() bool {
	number := strconv.Itoa(c.system.Number) + " "
	return string(readProc(c.Thread, "syscall", 0, len(number))) == number
}

// ReadMemory returns bytes of the memory of a thread. It returns fewer if their mapping ends sooner.
func ReadMemory(thread int, address uint64, size int) []byte {
	return readProc(thread, "mem", int64(address), size)
}

// readProc returns nothing if the thread has ended. It runs for most calls of a node, and os.ReadFile takes twice as many system calls.
func readProc(thread int, name string, offset int64, size int) []byte {
	file, err := unix.Open(procPath(thread, name), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(file) //nolint:errcheck // nothing was written
	buffer := make([]byte, size)
	n, _ := unix.Pread(file, buffer, offset)
	return buffer[:max(n, 0)]
}

func procPath(thread int, name string) string { return "/proc/" + strconv.Itoa(thread) + "/" + name }
