package main

import (
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"

	"chaosctl/test/suites/containers/plan"
)

const (
	muchMemory   = 3 * plan.MemoryLimit // Docker allows as much swap as memory
	manyThreads  = 2 * plan.PidsLimit
	spareThreads = 12
)

func exhaustLimits(s plan.Service) plan.Report {
	facts := plan.Report{}
	if s.HasMemoryLimit {
		facts["use much memory"] = outcome(child("memory").Run())
		facts["cgroup limit of memory"] = readCgroup("memory.max", "memory/memory.limit_in_bytes")
	}
	if s.HasPidsLimit {
		startThreads(spareThreads) // Go would crash if this process needed a new one at the limit
		facts["use many threads"] = outcome(child("threads").Run())
		facts["cgroup limit of pids"] = readCgroup("pids.max", "pids/pids.max")
	}
	return facts
}

// readCgroup returns the first file that exists. Runtimes such as Java size their heap by these.
func readCgroup(files ...string) string {
	for _, file := range files {
		if text, err := os.ReadFile("/sys/fs/cgroup/" + file); err == nil {
			return strings.TrimSpace(string(text))
		}
	}
	return "unknown"
}

func useMemory() error {
	memory, err := syscall.Mmap(-1, 0, muchMemory, syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	for i := 0; i < len(memory); i += os.Getpagesize() {
		memory[i] = 1
	}
	return err
}

// startThreads leaves that many idle threads to the Go runtime.
func startThreads(count int) {
	var locked, done sync.WaitGroup
	locked.Add(count)
	for range count {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}
