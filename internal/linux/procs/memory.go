package procs

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
)

const (
	windowPages   = 64 // that are searched at once
	pageEntrySize = 8  // in pagemap
)

// HasInMemory reports whether the private, writable memory of a process has one of some byte strings, none of which exceeds a page.
func HasInMemory(ctx context.Context, pid int, wanted [][]byte) (bool, error) {
	mappings, err := ReadFile(dirOf(pid) + "/maps")
	if err != nil {
		return false, err
	}
	memory, err := os.Open(dirOf(pid) + "/mem")
	if err != nil {
		return false, err
	}
	defer memory.Close()
	pages, err := os.Open(dirOf(pid) + "/pagemap")
	if err != nil {
		return false, err
	}
	defer pages.Close()
	pageSize := int64(os.Getpagesize())
	buffer := make([]byte, (windowPages+1)*pageSize) // windows overlap by a page
	for line := range strings.Lines(mappings) {
		var start, end int64
		var access string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &start, &end, &access); err != nil || access != "rw-p" {
			continue
		}
		for ; start < end && ctx.Err() == nil; start += windowPages * pageSize {
			if !isInUse(pages, start/pageSize) {
				continue
			}
			size, _ := memory.ReadAt(buffer[:min(int64(len(buffer)), end-start)], start) // the mapping may have gone
			if slices.ContainsFunc(wanted, func(w []byte) bool { return bytes.Contains(buffer[:size], w) }) {
				return true, nil
			}
		}
	}
	return false, ctx.Err()
}

// isInUse reports whether a window has a page in memory or in swap. Virtual machines reserve far more than they use.
func isInUse(pages *os.File, firstPage int64) bool {
	const presentOrSwapped = 3 << 62
	var entries [windowPages * pageEntrySize]byte
	size, _ := pages.ReadAt(entries[:], firstPage*pageEntrySize)
	for i := 0; i+pageEntrySize <= size; i += pageEntrySize {
		if binary.NativeEndian.Uint64(entries[i:])&presentOrSwapped != 0 {
			return true
		}
	}
	return false
}
