package vdso

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
)

// signalStack is the size of Go's stack for signal handlers. Few other handlers use more.
const signalStack = 32 << 10

// resumeAddresses returns values that include the address at which a thread continues after its signal handler. The kernel keeps that
// address on the stack. A thread that blocks no signal runs no handler.
func resumeAddresses(pid int, thread string, stackPointer int64) ([]int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/status", pid, thread))
	if err != nil || strings.Contains(string(status), "SigBlk:\t0000000000000000") {
		return nil, err
	}
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if err != nil {
		return nil, err
	}
	defer memory.Close()
	const wordSize = 8
	stack := make([]byte, signalStack)
	size, _ := memory.ReadAt(stack, stackPointer-stackPointer%wordSize) // the stack may end sooner
	var words []int64
	for word := range slices.Chunk(stack[:size-size%wordSize], wordSize) {
		words = append(words, int64(binary.LittleEndian.Uint64(word)))
	}
	return words, nil
}
