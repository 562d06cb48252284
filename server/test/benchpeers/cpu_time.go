package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// cpuTick is the unit of times in /proc/PID/stat.
const cpuTick = 10 * time.Millisecond

// cpuTime returns the processor time that the servers and their children have used.
func (w *workspace) cpuTime() (sum time.Duration) {
	type usage struct {
		parent int
		time   time.Duration
	}
	processes := map[int]usage{}
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // it has ended
		}
		var pid, parent int
		var own, children [2]time.Duration // user, system
		_, fields, _ := strings.Cut(string(text), ") ")
		_, _ = fmt.Sscan(string(text), &pid)
		// proc_pid_stat(5): state ppid pgrp session tty tpgid flags minflt cminflt majflt cmajflt utime stime cutime cstime
		var skip string
		if _, err := fmt.Sscan(fields, &skip, &parent, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip, &skip,
			&own[0], &own[1], &children[0], &children[1]); err == nil {
			processes[pid] = usage{parent, (own[0] + own[1] + children[0] + children[1]) * cpuTick}
		}
	}
	servers := map[int]bool{}
	for _, p := range w.processes {
		servers[p.cmd.Process.Pid] = true
	}
	for pid, u := range processes {
		for ancestor := pid; ancestor > 0; ancestor = processes[ancestor].parent {
			if servers[ancestor] {
				sum += u.time
				break
			}
		}
	}
	return sum
}
