// Package usage measures the memory of local processes, and how long they wait for a CPU.
package usage

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"chaosctl/internal/linux/procs"
)

// smallProcess is the RSS below which a single process counts as it is. Reading its PSS walks all its page tables, for little gain.
const smallProcess = 64 << 20

// Memory returns the resident bytes of some processes, and counts the pages that they share once. It sums their proportional set
// sizes (PSS), and takes the RSS of a process whose PSS this user may not read.
func Memory(pids []int) (bytes uint64) {
	for _, pid := range pids {
		own := uint64(field(strings.Fields(read("/proc/%d/statm", pid)), 1)) * uint64(os.Getpagesize())
		if len(pids) > 1 || own >= smallProcess {
			if _, pss, found := strings.Cut(read("/proc/%d/smaps_rollup", pid), "\nPss:"); found {
				own = uint64(field(strings.Fields(pss), 0)) << 10
			}
		}
		bytes += own
	}
	return bytes
}

// read returns "" for a file of a process that has ended, or one that this kernel lacks.
func read(format string, args ...any) string {
	text, _ := procs.ReadFile(fmt.Sprintf(format, args...))
	return text
}

// field returns 0 for a missing number.
func field(fields []string, i int) (n int64) {
	if i < len(fields) {
		n, _ = strconv.ParseInt(fields[i], 10, 64)
	}
	return n
}
