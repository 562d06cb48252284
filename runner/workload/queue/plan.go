package queue

import (
	"fmt"
	"math/rand/v2"
)

// The shares of planned operations. There are more enqueues than dequeues, so that faults meet a backlog.
const (
	dequeueShare = 0.4
	abandonShare = 0.05 // dequeues without an acknowledgement, which test redelivery
)

// plan is the seed that decides what each operation does.
type plan uint64

func (p plan) isDequeue(index int) bool { return p.draw(index) < dequeueShare }

func (p plan) abandons(index int) bool { return p.draw(index) < abandonShare }

func (p plan) digest() string { return fmt.Sprintf("%016x", uint64(p)) }

// draw returns a number from 0 to 1. The first operation always enqueues.
func (p plan) draw(index int) float64 {
	if index == 0 {
		return 1
	}
	return rand.New(rand.NewPCG(uint64(p), uint64(index))).Float64()
}
