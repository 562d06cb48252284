package child

import "sync"

// HealSignal asks running cycles to heal their active faults now. The zero value is ready for use.
type HealSignal struct {
	mu        sync.Mutex // guards requested
	requested chan struct{}
}

// Send sends the signal to everybody who waits for it.
func (s *HealSignal) Send() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.requested != nil {
		close(s.requested)
		s.requested = nil
	}
}

// Next returns a channel that the next signal closes. Without a HealSignal there is none.
func (s *HealSignal) Next() <-chan struct{} {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.requested == nil {
		s.requested = make(chan struct{})
	}
	return s.requested
}
