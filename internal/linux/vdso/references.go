package vdso

import (
	"fmt"
	"os"
	"strings"
)

// clearReferences makes the kernel forget which pages the process has used.
func clearReferences(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("1"), 0)
}

// flushTLB is needed after clearReferences, because a processor marks a page as used only when it is not in its TLB. It asks
// the kernel to clear the soft-dirty bits, which flushes the TLB and needs no privileges.
func flushTLB(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("4"), 0)
}

// WasCalled reports whether a process has run a function of its vDSO since Apply.
func WasCalled(pid int) (bool, error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps", pid))
	if err != nil {
		return false, err
	}
	_, vdso, _ := strings.Cut(string(maps), "[vdso]\n")
	_, referenced, found := strings.Cut(vdso, "\nReferenced:")
	if !found {
		return false, fmt.Errorf("the kernel does not tell which pages process %d has used", pid)
	}
	kilobytes := 0
	_, err = fmt.Sscan(referenced, &kilobytes)
	return kilobytes > 0, err
}
