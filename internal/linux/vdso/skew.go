// Package vdso changes the wall clock of running processes.
//
// Programs read the clock in the vDSO, a small library that the kernel maps into every process. Apply writes other functions
// behind it and makes the original ones jump there. The kernel gives the process its own copy of these pages.
package vdso

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/stdlib/each"
)

// Skew is the difference between a process's wall clock and that of the host.
type Skew struct {
	Offset time.Duration
	Drift  time.Duration // gained per second, from Start on
	Start  time.Time
}

// ErrBusy reports that a thread is just entering a function that Apply must change. Let it run for a moment and try again.
var ErrBusy = errors.New("a thread is about to read the clock")

// ErrUnsupported reports that this host or the process has no suitable vDSO.
var ErrUnsupported = errors.New("the vDSO cannot be changed")

// functionNames lists the functions that return the wall clock.
func functionNames() []string {
	return []string{"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"}
}

// jumpSize is the size of a jump to another address.
const jumpSize = 5

// write is a change of a process's vDSO.
type write struct {
	offset  int
	content []byte
}

// Apply changes the clocks of stopped processes. If it fails, all of them have the clock of the host.
func Apply(pids []int, s Skew) error {
	original, err := read(os.Getpid())
	if err != nil {
		return err
	}
	entries, err := original.entries()
	if err != nil {
		return err
	}
	writes, err := original.patch(entries, newFunctions(s))
	if err != nil {
		return err
	}
	// All checks precede the first change, because a child of vfork shares the memory of its parent.
	images := make([]image, len(pids))
	for i, pid := range pids {
		images[i], err = readUnchanged(pid, original, entries)
		if err != nil {
			return fmt.Errorf("change the clock of process %d: %w", pid, err)
		}
	}
	for i, pid := range pids {
		if err := apply(pid, images[i], original, writes); err != nil {
			return errors.Join(fmt.Errorf("change the clock of process %d: %w", pid, err), Remove(pids[:i+1]))
		}
	}
	return nil
}

// readUnchanged returns the vDSO of a process, if it can be changed now.
func readUnchanged(pid int, original image, entries []int) (image, error) {
	own, err := read(pid)
	if err != nil {
		return own, err
	}
	if !slices.Equal(own.content[:original.size()], original.content[:original.size()]) {
		return own, fmt.Errorf("%w: it differs from that of this program", ErrUnsupported)
	}
	return own, own.checkIdle(pid, entries)
}

func apply(pid int, own, original image, writes []write) error {
	err := own.write(pid, writes)
	if err == nil {
		err = clearReferences(pid)
	}
	// The first change copies the pages, which removes them from the TLB.
	if changedBefore := own.size() > original.size(); err == nil && changedBefore {
		err = flushTLB(pid)
	}
	return err
}

// Remove gives stopped processes the clock of the host. It does nothing if they have it already, and skips those that have ended.
// The replaced functions stay in memory, unused, because a thread may still run them.
func Remove(pids []int) error {
	original, err := read(os.Getpid())
	if err != nil {
		return err
	}
	entries, err := original.entries()
	if err != nil {
		return err
	}
	writes := each.Map(entries, func(entry int) write { return write{entry, original.content[entry : entry+jumpSize]} })
	var errs []error
	for _, pid := range pids {
		own, err := read(pid)
		if err == nil && !slices.Equal(own.content[:original.size()], original.content[:original.size()]) {
			err = own.write(pid, writes)
		}
		if err != nil && !hasEnded(err) {
			errs = append(errs, fmt.Errorf("restore the clock of process %d: %w", pid, err))
		}
	}
	return errors.Join(errs...)
}

// image is the vDSO of a process.
type image struct {
	address int64
	content []byte
}

func read(pid int) (image, error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	switch {
	case err != nil:
		return image{}, err
	case len(maps) == 0: // a zombie
		return image{}, os.ErrProcessDone
	}
	line, _, found := strings.Cut(string(maps), " [vdso]\n")
	if !found {
		return image{}, fmt.Errorf("%w: process %d has none", ErrUnsupported, pid)
	}
	var from, to int64
	if _, err := fmt.Sscanf(line[strings.LastIndexByte(line, '\n')+1:], "%x-%x", &from, &to); err != nil {
		return image{}, fmt.Errorf("read the memory map of process %d: %w", pid, err)
	}
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if err != nil {
		return image{}, err
	}
	defer memory.Close()
	content := make([]byte, to-from)
	_, err = memory.ReadAt(content, from)
	return image{from, content}, err
}

// size returns the size of the library without the empty space after it.
func (m image) size() int { return len(strings.TrimRight(string(m.content), "\x00")) }

// entries returns the offsets of the functions that return the wall clock.
func (m image) entries() ([]int, error) {
	library, err := elf.NewFile(strings.NewReader(string(m.content)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	symbols, err := library.DynamicSymbols()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	var entries []int
	for _, name := range functionNames() {
		i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("%w: it has no function %s", ErrUnsupported, name)
		}
		entries = append(entries, int(symbols[i].Value))
	}
	return entries, nil
}

// patch returns the changes that replace functions.
func (m image) patch(entries []int, functions [][]byte) ([]write, error) {
	var bodies, jumps []write
	free := (m.size() + 15) &^ 15
	for i, f := range functions {
		bodies = append(bodies, write{free, f})
		jump := binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(free-entries[i]-jumpSize))
		jumps = append(jumps, write{entries[i], jump})
		free = (free + len(f) + 15) &^ 15
	}
	if free > len(m.content) || len(functions) == 0 {
		return nil, fmt.Errorf("%w: it has no room for other functions", ErrUnsupported)
	}
	return append(bodies, jumps...), nil
}

func (m image) write(pid int, writes []write) error {
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	for _, w := range writes {
		if _, err := memory.WriteAt(w.content, m.address+int64(w.offset)); err != nil {
			return err
		}
	}
	written, err := read(pid)
	if err != nil {
		return err
	}
	for _, w := range writes {
		if !slices.Equal(written.content[w.offset:w.offset+len(w.content)], w.content) {
			return errors.New("the kernel did not change the memory")
		}
	}
	return nil
}

// checkIdle returns ErrBusy if a thread has begun to run the first instructions of a function, which a jump replaces.
func (m image) checkIdle(pid int, entries []int) error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return err
	}
	for _, thread := range threads {
		state, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/syscall", pid, thread.Name()))
		if err != nil {
			return err
		}
		fields := strings.Fields(string(state))
		if len(fields) < 2 { // it runs, although it should be stopped
			return ErrBusy
		}
		counter, err := strconv.ParseInt(fields[len(fields)-1], 0, 64)
		if err != nil {
			return fmt.Errorf("read the program counter of thread %s: %w", thread.Name(), err)
		}
		stackPointer, _ := strconv.ParseInt(fields[len(fields)-2], 0, 64) // with 0, no stack is found
		resumed, err := resumeAddresses(pid, thread.Name(), stackPointer)
		if err != nil {
			return err
		}
		for _, address := range append(resumed, counter) {
			for _, entry := range entries {
				if into := address - m.address - int64(entry); into > 0 && into < jumpSize {
					return ErrBusy
				}
			}
		}
	}
	return nil
}

// hasEnded reports whether an error of /proc means that the process has ended.
func hasEnded(err error) bool {
	return errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) || errors.Is(err, os.ErrProcessDone)
}
