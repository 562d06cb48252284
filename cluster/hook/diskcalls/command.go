package diskcalls

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/each"
)

// Command is the hidden command of chaosctl that calls Exec.
const Command = "filter-system-calls"

// matches returns the system calls behind some calls. Observers need only those opens that may change a file.
func matches(observed, required []string) (all []seccomp.Match) {
	for _, c := range filecall.SystemCalls(union(observed, required)...) {
		m := seccomp.Match{Number: uint32(c.Number)}
		if c.Flags > 0 && !slices.Contains(required, filecall.Open) {
			m.Argument = uint32(c.Flags)
			m.AnyBit = filecall.ChangingFlags
		}
		all = append(all, m)
	}
	if len(all) == 0 {
		return nil
	}
	return append(all, handlerMatches()...)
}

// effectMatches returns the system calls that a Follower needs besides filecall.Changes.
func effectMatches(seesReads bool) []seccomp.Match {
	const protection, flagsOfMmap = 2, 3
	return each.Map(filecall.OtherEffects(), func(number int) seccomp.Match {
		switch {
		case number == unix.SYS_MMAP && !seesReads:
			return seccomp.Match{Number: unix.SYS_MMAP, Argument: flagsOfMmap, AnyBit: unix.MAP_SHARED}
		case number == unix.SYS_MPROTECT:
			return seccomp.Match{Number: unix.SYS_MPROTECT, Argument: protection, AnyBit: unix.PROT_WRITE}
		}
		return seccomp.Match{Number: uint32(number)}
	})
}

// wrap makes a command run through Exec.
func wrap(cmd *exec.Cmd, socket *os.File, options seccomp.Options) {
	const firstExtraFile = 3
	descriptor := strconv.Itoa(firstExtraFile + len(cmd.ExtraFiles))
	encoded, _ := json.Marshal(options) //nolint:errchkjson // it has only numbers and booleans
	cmd.ExtraFiles = append(cmd.ExtraFiles, socket)
	cmd.Args = append([]string{"chaosctl", Command, "--", descriptor, string(encoded), cmd.Path}, cmd.Args...)
	cmd.Path = "/proc/self/exe"
}

// Exec replaces this process by the node that the arguments describe. It returns only if it fails.
func Exec(args []string) error {
	if len(args) < 4 {
		return errors.New("a socket, system calls and a command are needed")
	}
	socket, err := strconv.Atoi(args[0])
	if err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	var options seccomp.Options
	if err := json.Unmarshal([]byte(args[1]), &options); err != nil {
		return fmt.Errorf("system calls: %w", err)
	}
	return seccomp.Exec(socket, options, args[2], args[3:], os.Environ())
}
