package main

import (
	"context"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// disableSync lets fsync and fdatasync return at once for the rest of this process, as libeatmydata does.
func disableSync(string) (afterClose func() error, err error) {
	const systemCall = 0 // offset of the number in struct seccomp_data
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: systemCall},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FSYNC, Jt: 1},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FDATASYNC, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO}, // error number 0
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return nil, fmt.Errorf("disable privileges: %w", err)
	}
	_, _, failed := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if failed != 0 {
		return nil, fmt.Errorf("disable fsync: %w", failed)
	}
	return func() error { return nil }, nil
}

func isDiskError(err error) bool {
	code := sqlite.ErrCode(err).ToPrimary()
	return code == sqlite.ResultIOErr || code == sqlite.ResultFull
}

// ignoredErrorStore drops the errors of the disk in the writes of clients.
type ignoredErrorStore struct{ store.Store }

func (s ignoredErrorStore) Write(ctx context.Context, number uint64, do func(store.Tx) error) (bool, error) {
	changed, err := s.Store.Write(ctx, number, do)
	if isDiskError(err) {
		err = nil
	}
	return changed, err
}

// ignoredPeerErrorStore drops the errors of the disk in the changes of other nodes, which then count its copy.
type ignoredPeerErrorStore struct{ store.Store }

func (s ignoredPeerErrorStore) Update(do func(replication.Tx) error) error {
	if err := s.Store.Update(do); !isDiskError(err) {
		return err
	}
	return nil
}

// refusedCommitStore reports every transaction as committed that the disk has refused. One sound copy repairs the others, so a write
// is lost only if the disks of all its copies fail.
type refusedCommitStore struct {
	*changeLog
	observer store.Observer
}

func newRefusedCommitStore(s store.Store) *refusedCommitStore {
	return &refusedCommitStore{changeLog: &changeLog{Store: s}}
}

func (s *refusedCommitStore) Observe(o store.Observer) {
	s.observer = o
	s.changeLog.Observe(o)
}

func (s *refusedCommitStore) Write(ctx context.Context, number uint64, do func(store.Tx) error) (bool, error) {
	changed, err := s.Store.Write(ctx, number, do)
	if isDiskError(err) {
		return true, s.pretend()
	}
	return changed, err
}

func (s *refusedCommitStore) Update(do func(replication.Tx) error) error {
	if err := s.Store.Update(do); !isDiskError(err) {
		return err
	}
	return s.pretend()
}

func (s *refusedCommitStore) pretend() error {
	s.mu.Lock()
	last := s.last
	s.mu.Unlock()
	if s.observer != nil {
		s.observer.Committed(last)
	}
	return nil
}
