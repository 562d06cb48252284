package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// These defects show only when the process ends, starts or lacks a resource. The tests of test/suites/e2e expose each.
const (
	loseAtStop     defect = "lose-at-stop"     // empties its file at SIGTERM
	rewriteAtStart defect = "rewrite-at-start" // empties its file at start, and writes it again
	unlinkFirst    defect = "unlink-first"     // replaces its file at start, and removes the old one before the rename
	forgetPeer     defect = "forget-peer"      // never turns again to a peer that has been restarted
	strictWatchdog defect = "strict-watchdog"  // exits once it was kept from running for a second in all
	ignoreOpen     defect = "ignore-open"      // opens its file for each commit, and ignores an error
)

// faultDefects need a fault to show, so that only campaigns test them.
func faultDefects() []defect {
	return []defect{loseAtStop, rewriteAtStart, unlinkFirst, forgetPeer, strictWatchdog, ignoreOpen, fixedTimeout, quitsOnReset, quitsOn503, quitsOnLookup, quitsOnTimeout}
}

// breakLifecycle applies a defect to a store that is not in use yet.
func breakLifecycle(d defect, s *store) error {
	switch d {
	case loseAtStop:
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, syscall.SIGTERM)
		go func() {
			<-stop
			_ = s.file.Truncate(0)
			os.Exit(0)
		}()
	case rewriteAtStart:
		rows, err := os.ReadFile(s.file.Name())
		if err := errors.Join(err, s.file.Truncate(0)); err != nil {
			return err
		}
		<-time.After(2 * time.Second) // as with much data: most of a start, even on a busy machine
		_, err = s.file.WriteAt(rows, 0)
		return errors.Join(err, s.file.Sync())
	case unlinkFirst:
		name, next := s.file.Name(), s.file.Name()+".next"
		return errors.Join(os.RemoveAll(next), os.Link(name, next), os.Remove(name), os.Rename(next, name))
	case strictWatchdog:
		go watch()
	case ignoreOpen:
		s.reopens = true
	default:
	}
	return nil
}

func watch() {
	const patience, budget = 80 * time.Millisecond, time.Second
	for late, last := time.Duration(0), time.Now(); late < budget; last = time.Now() {
		<-time.After(10 * time.Millisecond)
		if took := time.Since(last); took > patience {
			late += took
		}
	}
	fmt.Fprintln(os.Stderr, "the watchdog has expired")
	os.Exit(1)
}

// filesPerCommit is more than file_limit ever leaves free, so that ignoreOpen loses every commit during that fault.
const filesPerCommit = 16

// canOpen reports whether the process has the descriptors to open a file several times.
func canOpen(path string, times int) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	return times == 1 || canOpen(path, times-1)
}

// peerMemory remembers the peers that have refused a connection after they had answered.
type peerMemory struct{ answered, lost sync.Map }

func (m *peerMemory) record(peer string, err error) {
	if _, isKnown := m.answered.Load(peer); isKnown && errors.Is(err, syscall.ECONNREFUSED) {
		m.lost.Store(peer, true)
	} else if err == nil {
		m.answered.Store(peer, true)
	}
}

func (m *peerMemory) isLost(peer string) bool {
	_, isLost := m.lost.Load(peer)
	return isLost
}
