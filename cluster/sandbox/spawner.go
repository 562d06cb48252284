package sandbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"chaosctl/internal/linux/procs"
)

var errClosed = errors.New("the network is closed")

// spawner runs functions in network namespaces, one after the other, on one thread. Processes that
// they start stay in the namespace. Their death signal is sent when the thread ends, which is when
// the spawner is closed.
type spawner struct {
	thread *procs.Thread
	home   namespaces
	broken atomic.Pointer[error] // a thread could not return to home
}

func newSpawner() (*spawner, error) {
	s := &spawner{thread: procs.NewThread(func() { relaxTimers() }, errClosed)}
	err := s.thread.Do(context.Background(), func() (err error) {
		s.home, err = threadNamespaces()
		return err
	})
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// run runs a function in a namespace, or in the sandbox's own for noNamespaces. The context only
// bounds the wait for earlier functions.
func (s *spawner) run(ctx context.Context, ns namespaces, do func() error) error {
	return s.thread.Do(ctx, func() error { return s.visit(ns, do) })
}

// visit is run for the calling thread, which must be locked and in the namespaces of the sandbox.
func (s *spawner) visit(ns namespaces, do func() error) (err error) {
	if broken := s.broken.Load(); broken != nil {
		return *broken
	}
	if err = ns.enter(); err != nil {
		err = fmt.Errorf("enter the namespaces of a node: %w", err)
	} else {
		err = do()
	}
	if leaveErr := s.home.enter(); leaveErr != nil {
		s.broken.Store(new(fmt.Errorf("leave the namespaces of a node: %w", leaveErr)))
		return errors.Join(err, *s.broken.Load())
	}
	return err
}

// close ends the thread. Call it once.
func (s *spawner) close() {
	s.thread.Close()
	_ = s.home.close()
}
