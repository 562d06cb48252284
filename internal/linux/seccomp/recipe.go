package seccomp

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// Recipe lets a program in another language filter one of its threads, without knowing the architecture.
type Recipe struct {
	Number   int       `json:"number"`  // of seccomp(2)
	Program  []byte    `json:"program"` // an array of struct sock_filter
	Attempts []Attempt `json:"attempts"`
}

// Attempt is one way to install a filter. Later ones suit older kernels.
type Attempt struct {
	Flags uintptr `json:"flags"`
	Kind  byte    `json:"kind"` // the only byte of the message that takes the listener to Accept
}

// RecipeFor returns the recipe of a filter that reports the matching system calls.
func RecipeFor(matches []Match) Recipe {
	program, _ := binary.Append(nil, binary.NativeEndian, compile(Options{Matches: matches})) // instructions have a fixed size
	attempts := []Attempt{{listenerFlags | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, holding}, {listenerFlags, interruptible}}
	return Recipe{Number: unix.SYS_SECCOMP, Program: program, Attempts: attempts}
}
