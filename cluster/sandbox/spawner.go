package sandbox

import (
	"context"
	"errors"
	"fmt"

	"chaosctl/internal/linux/procs"
)

var errClosed = errors.New("the network is closed")

// spawner runs functions in network namespaces, one after the other, on one thread. Processes that
// they start stay in the namespace. Their death signal is sent when the thread ends, which is when
// the spawner is closed.
type spawner struct {
	thread *procs.Thread

	// Only the thread uses these:
	home   namespaces
	broken error // it could not return to home
}

func newSpawner() (*spawner, error) {
	s := &spawner{thread: procs.NewThread(relaxTimers, errClosed)}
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
	return s.thread.Do(ctx, func() (err error) {
		if s.broken != nil {
			return s.broken
		}
		if err = ns.enter(); err != nil {
			err = fmt.Errorf("enter the namespaces of a node: %w", err)
		} else {
			err = do()
		}
		if err := s.home.enter(); err != nil {
			s.broken = fmt.Errorf("leave the namespaces of a node: %w", err)
		}
		return errors.Join(err, s.broken)
	})
}

// close ends the thread. Call it once.
func (s *spawner) close() {
	s.thread.Close()
	_ = s.home.close()
}
