package nfqueue

import (
	"encoding/binary"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEachSenderHasItsOwnRateAndQueue(t *testing.T) {
	header := func(sender byte) []byte {
		h := make([]byte, ipHeaderSize)
		binary.BigEndian.PutUint16(h[2:], 1000)
		h[15] = sender
		return h
	}
	now := time.Now()
	s := newShaper(800_000, now) // 10 ms for each packet
	admitted := 0
	for range 100 {
		if due, ok := s.admit(header(1), now); ok {
			if admitted++; due.Sub(now) != time.Duration(admitted)*10*time.Millisecond {
				t.Errorf("packet %d is due after %v", admitted, due.Sub(now))
			}
		}
	}
	if due, ok := s.admit(header(2), now); admitted != 16 || !ok || due.Sub(now) != 10*time.Millisecond {
		t.Errorf("%d packets were admitted, and one of another sender is due after %v", admitted, due.Sub(now))
	}
}
