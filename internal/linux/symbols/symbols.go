// Package symbols lists the functions of an executable: those of Go, also if it is stripped, and those of C, C++ and Rust that
// have a symbol.
package symbols

import (
	"bytes"
	"cmp"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"

	"golang.org/x/sys/unix"
)

// Function is a function that was not inlined everywhere.
type Function struct {
	Name    string // demangled, without parameters; overloads and instances of a template share it
	Address uint64 // of its first instruction, as linked
	IsOwn   bool   // it belongs to the program, and not to a runtime, a library or generated code
}

// Table holds the functions of an executable, sorted by address.
type Table []Function

// Read returns the functions of a 64-bit executable. The table is empty if it names none.
func Read(path string) (table Table, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	data, err := unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", path, err)
	}
	defer func() { err = errors.Join(err, unix.Munmap(data)) }()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { // the packages under debug may panic on malformed input
		if problem := recover(); problem != nil {
			table, err = nil, fmt.Errorf("%s is malformed: %v", path, problem)
		}
	}()
	parsed, err := elf.NewFile(bytes.NewReader(data))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if parsed.Class != elf.ELFCLASS64 {
		return nil, nil
	}
	return image{parsed, data}.functions(), nil
}

// image is an executable with its bytes.
type image struct {
	*elf.File
	data []byte
}

func (m image) functions() Table {
	table, isGo := m.goFunctions()
	known := map[uint64]bool{}
	for _, f := range table {
		known[f.Address] = true
	}
	for _, f := range m.nativeFunctions(known) {
		f.IsOwn = f.IsOwn && !isGo
		table = append(table, f)
	}
	table = slices.DeleteFunc(table, func(f Function) bool { return m.at(f.Address, elf.PF_X) == nil })
	slices.SortFunc(table, func(a, b Function) int { return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.Name, b.Name)) })
	return slices.Compact(table)
}

// at returns the bytes from an address to the end of its segment, or nil unless the segment has a permission.
func (m image) at(address uint64, permission elf.ProgFlag) []byte {
	for _, p := range m.Progs {
		if p.Type == elf.PT_LOAD && p.Flags&permission != 0 && address-p.Vaddr < p.Filesz {
			return m.data[p.Off+address-p.Vaddr : p.Off+p.Filesz]
		}
	}
	return nil
}
