package tracer

import (
	"debug/elf"
	"encoding/binary"
	"io"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// process is the memory of some threads.
type process struct {
	memory *os.File // nil unless it runs the executable of the task
	bias   uint64   // the addresses in memory minus those as linked
}

// open opens the memory first. If another thread calls exec meanwhile, writes then reach nothing.
func (p *process) open(thread int, wanted Executable) (err error) {
	if wanted == (Executable{}) {
		return nil
	}
	memory, openErr := os.OpenFile(procPath(thread, "mem"), os.O_RDWR, 0)
	if actual, _ := ExecutableOf(thread); actual == wanted {
		if openErr != nil {
			return openErr
		}
		if p.bias, err = loadBias(thread); err == nil {
			p.memory = memory
			return nil
		}
	}
	_ = memory.Close()
	return err
}

// loadBias compares the entry point in memory with that in the file.
func loadBias(thread int) (uint64, error) {
	file, err := os.Open(procPath(thread, "exe"))
	if err != nil {
		return 0, err
	}
	defer file.Close()
	var header elf.Header64
	if err := binary.Read(file, binary.NativeEndian, &header); err != nil {
		return 0, err
	}
	entry, err := entryPoint(thread)
	return entry - header.Entry, err
}

func entryPoint(thread int) (uint64, error) {
	const atEntry, pairSize = 9, 16 // see getauxval(3)
	vector, err := os.ReadFile(procPath(thread, "auxv"))
	if err != nil {
		return 0, err
	}
	for ; len(vector) >= pairSize; vector = vector[pairSize:] {
		if binary.NativeEndian.Uint64(vector) == atEntry {
			return binary.NativeEndian.Uint64(vector[pairSize/2:]), nil
		}
	}
	return 0, io.EOF
}

// patch changes the bytes at sorted addresses. It writes neighbours at once, because a profile has thousands. Threads may run
// meanwhile: each change is a single byte.
func (p *process) patch(addresses []uint64, change func(address uint64, old byte) byte) error {
	var buffer [4096]byte
	for p.memory != nil && len(addresses) > 0 {
		first := addresses[0]
		n, _ := slices.BinarySearch(addresses, first+uint64(len(buffer)))
		code := buffer[:addresses[n-1]-first+1]
		if _, err := p.memory.ReadAt(code, int64(first+p.bias)); err != nil {
			return err
		}
		for _, address := range addresses[:n] {
			code[address-first] = change(address, code[address-first])
		}
		// WriteAt would try for ever if the process has ended.
		if _, err := unix.Pwrite(int(p.memory.Fd()), code, int64(first+p.bias)); err != nil {
			return os.NewSyscallError("write a breakpoint", err)
		}
		addresses = addresses[n:]
	}
	return nil
}

// int3 is the breakpoint instruction of x86-64.
const int3 = 0xcc

// breakpoints are in the private memory of processes, never in the file. Each is removed at its first hit.
type breakpoints struct {
	holds, watches map[uint64]bool
	original       map[uint64]byte // of every one that was ever inserted, because a child may have a copy
}

// add returns the addresses to insert.
func (b breakpoints) add(points Points) []uint64 {
	for _, address := range points.Hold {
		b.holds[address] = true
	}
	for _, address := range points.Watch {
		b.watches[address] = true
	}
	return slices.Concat(points.Hold, points.Watch)
}

func (b breakpoints) wanted() []uint64 {
	return slices.AppendSeq(slices.Collect(maps.Keys(b.holds)), maps.Keys(b.watches))
}

func (b breakpoints) inserted() []uint64 { return slices.Sorted(maps.Keys(b.original)) }

func (b breakpoints) insert(p *process, addresses []uint64) error {
	slices.Sort(addresses)
	return p.patch(addresses, func(address uint64, old byte) byte {
		if old != int3 {
			b.original[address] = old
		}
		return int3
	})
}

func (b breakpoints) remove(p *process, sorted []uint64) error {
	return p.patch(sorted, func(address uint64, _ byte) byte { return b.original[address] })
}

// setDebugRegisters stops the thread at every entry of the functions. A breakpoint in memory cannot count: while one thread
// steps over it, the others would pass unseen.
func (th *thread) setDebugRegisters(functions []uint64) error {
	const first, size, control = 848, 8, 7 // u_debugreg in struct user of x86-64
	var enabled uintptr
	for i, address := range functions {
		if err := ptrace(unix.PTRACE_POKEUSR, th.id, uintptr(first+i*size), uintptr(address+th.process.bias)); err != nil {
			return err
		}
		enabled |= 1 << (2 * i)
	}
	th.isCounting = enabled != 0
	return ptrace(unix.PTRACE_POKEUSR, th.id, first+control*size, enabled)
}
