package main

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/test/suites/containers/plan"
)

func inspect(s plan.Service) plan.Report {
	dir, _ := os.Getwd()
	hostname, _ := os.Hostname()
	facts := plan.Report{
		"is PID 1":          fmt.Sprint(os.Getpid() == 1),
		"parent":            fmt.Sprint(os.Getppid()),
		"working directory": dir,
		"host name":         regexp.MustCompile(`^[0-9a-f]{12}$`).ReplaceAllString(hostname, "the id of the container"),
		"input":             inputState(),
		"terminals":         fmt.Sprint(isTerminal(0), isTerminal(1), isTerminal(2)),
		"open /dev/tty":     tryOpen("/dev/tty"),
		"open /dev/stdout":  tryOpen("/dev/stdout"),
		"listen on port 80": tryLowPort(),
	}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if value == hostname {
			value = "the host name"
		}
		facts["variable "+name] = value
	}
	addStatus(facts)
	for _, path := range []string{"/.dockerenv", "/etc/mtab", "/etc/hostname", "/dev/mqueue", "/dev/shm", "/dev/ptmx", "/dev/fd", "/dev/console"} {
		_, err := os.Stat(path)
		facts["stat "+path] = outcome(err)
	}
	for _, path := range s.Files {
		facts["file "+path] = describeFile(path)
	}
	if os.Getpid() != 1 {
		facts["orphans are reaped"] = fmt.Sprint(isOrphanReaped())
	}
	return facts
}

func addStatus(facts plan.Report) {
	const mknod = 1 << unix.CAP_MKNOD // a known difference, which must not hide the other bits
	for line := range strings.Lines(readFile("/proc/self/status")) {
		key, value, _ := strings.Cut(line, ":")
		value = strings.Join(strings.Fields(value), " ")
		switch key {
		case "Uid", "Gid", "Groups", "Umask", "CapAmb", "NoNewPrivs", "Seccomp":
			facts[key] = value
		case "CapEff", "CapBnd":
			bits, _ := strconv.ParseUint(value, 16, 64) // the kernel wrote it
			facts[key] = fmt.Sprintf("%x", bits&^mknod)
			facts[key+" mknod"] = fmt.Sprint(bits&mknod != 0)
		}
	}
}

func isTerminal(fd int) bool {
	_, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	return err == nil
}

// inputState relies on nobody writing to the input: it is ready only at its end.
func inputState() string {
	ready, err := unix.Poll([]unix.PollFd{{Fd: 0, Events: unix.POLLIN}}, 0)
	if err == nil && ready > 0 {
		return "ended"
	}
	return "open"
}

func isOrphanReaped() bool {
	pid, err := child("orphan").Output()
	return err == nil && await(func() bool {
		_, err := os.Stat("/proc/" + string(pid))
		return err != nil
	})
}

func leaveOrphan() error {
	cmd := child("nothing")
	if err := cmd.Start(); err != nil {
		return err
	}
	fmt.Print(cmd.Process.Pid)
	return nil
}
