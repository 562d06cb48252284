package memory

import (
	"math/rand/v2"
	"sync/atomic"
	"time"
)

// MaxClockSkew bounds how far another node's time may push a Clock ahead of this machine's.
const MaxClockSkew = time.Minute

// Clock is a hybrid logical clock (Kulkarni et al., Logical Physical Clocks, 2014). The physical and the logical part
// share one count of nanoseconds. It is safe for concurrent use.
type Clock struct {
	wall   func() time.Time
	last   atomic.Int64 // Unix nanoseconds
	suffix int64
}

// NewClock returns a clock that follows a wall clock, usually time.Now.
func NewClock(wall func() time.Time) *Clock {
	return &Clock{wall: wall, suffix: 2 * rand.Int64N(suffixes/2)}
}

// Withdrawals identify changes by their times, so different changes must rarely get the same one. Both numbers are powers of two.
const (
	suffixes   = 1 << 10 // all times of a clock have the same random remainder of this number
	remainders = 1 << 16 // a raised time keeps its remainder of this number, which also differs between the times of one clock
)

// NextTime returns a time if it is later than another one, and otherwise raises it to less than 66 µs after that.
func NextTime(after, at int64) int64 { return raise(after, at, remainders) }

// raise returns at, or the first time after another one that has the same remainder.
func raise(after, at, divisor int64) int64 {
	if at > after {
		return at
	}
	next := after&^(divisor-1) | at&(divisor-1)
	if next <= after {
		next += divisor
	}
	return next
}

// Now returns a UTC time later than every time returned or observed before, even if the wall clock is set back.
func (c *Clock) Now() time.Time {
	for {
		last := c.last.Load()
		wall := c.wall().UnixNano()
		next := raise(max(last, wall-1), wall&^(suffixes-1)|c.suffix, suffixes)
		if c.last.CompareAndSwap(last, next) {
			return time.Unix(0, next).UTC()
		}
	}
}

// Wall returns the time of the wall clock. It decides about expiry and age: after a wrong wall clock was corrected, Now may
// stay far ahead.
func (c *Clock) Wall() time.Time { return c.wall().UTC() }

// Observe moves the clock past a time that another node wrote, so that later local writes get later times. It ignores
// a time more than MaxClockSkew ahead of the wall clock: one wrong clock must not spread.
func (c *Clock) Observe(t time.Time) {
	if t.After(c.wall().Add(MaxClockSkew)) || t.Year() < 1970 { // UnixNano is undefined far outside 1678 to 2262
		return
	}
	observed := t.UnixNano()
	for {
		last := c.last.Load()
		if observed <= last || c.last.CompareAndSwap(last, observed) {
			return
		}
	}
}
