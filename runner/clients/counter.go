package clients

import "sync"

// counter is a growing number for which goroutines can wait. It wakes them only at their number.
type counter struct {
	mu      sync.Mutex
	count   int
	awaited map[int]chan struct{}
}

func (c *counter) value() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.count
}

func (c *counter) add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count++
	if reached, isAwaited := c.awaited[c.count]; isAwaited {
		close(reached)
	}
}

// reaches returns a channel that is closed once the count is at least n.
func (c *counter) reaches(n int) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.awaited == nil {
		c.awaited = map[int]chan struct{}{}
	}
	if c.awaited[n] == nil {
		c.awaited[n] = make(chan struct{})
		if c.count >= n {
			close(c.awaited[n])
		}
	}
	return c.awaited[n]
}
