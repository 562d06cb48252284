package main

import "sync"

// counter counts strings, and is safe for concurrent use.
type counter struct {
	mu     sync.Mutex
	counts map[string]int
}

// add returns the new count.
func (c *counter) add(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[name]++
	return c.counts[name]
}

func (c *counter) has(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts[name] > 0
}

func (c *counter) isEmpty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.counts) == 0
}
