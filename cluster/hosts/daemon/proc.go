package daemon

import (
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// The functions of this file return zero values for a process that has ended, or that this user may not inspect.

func procPath(pid int, name string) string { return fmt.Sprintf("/proc/%d/%s", pid, name) }

func readProc(pid int, name string) string {
	text, _ := os.ReadFile(procPath(pid, name))
	return string(text)
}

func readLink(pid int, name string) string {
	target, _ := os.Readlink(procPath(pid, name))
	return target
}

// statusNumbers returns a line of the status file (proc(5)).
func statusNumbers(status, name string, base int) (numbers []int) {
	_, after, _ := strings.Cut(status, "\n"+name+":")
	line, _, _ := strings.Cut(after, "\n")
	for word := range strings.FieldsSeq(line) {
		n, _ := strconv.ParseInt(word, base, 0)
		numbers = append(numbers, int(n))
	}
	return numbers
}

func hasOwnNamespace(pid int, kind string) bool {
	here, _ := os.Readlink("/proc/thread-self/ns/" + kind)
	there := readLink(pid, "ns/"+kind)
	return there != "" && there != here
}

// describe leaves out the arguments, which may have secrets.
func describe(pid int) string {
	return fmt.Sprintf("process %d (%q)", pid, strings.TrimSpace(readProc(pid, "comm")))
}

// longNumber matches times and the like, which differ between two starts. Ports and node numbers are shorter.
var longNumber = regexp.MustCompile(`\d{6,}`)

// signature identifies a command line without storing it.
func signature(pid int) string {
	words := readProc(pid, "cmdline")
	if words == "" {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(longNumber.ReplaceAllString(words, ""))))
}
