package history

import (
	"fmt"
	"time"
)

// HinderedCall is a system call on a node's data that a fault has made fail, fall short or wait.
type HinderedCall struct {
	Node  int           `json:"node"`
	At    time.Duration `json:"at"`
	Call  string        `json:"call"` // such as write
	File  string        `json:"file"` // within the node's folder
	Errno string        `json:"errno,omitempty"`
	Delay time.Duration `json:"delay,omitempty"` // the end of its fault may have cut it short

	// Of a short write, in bytes:
	Stored int64 `json:"stored,omitempty"`
	Length int64 `json:"length,omitempty"`
}

// String returns a text such as "sync of journal failed with EIO".
func (c HinderedCall) String() string {
	call := c.Call + " of " + c.File
	switch {
	case c.Stored > 0:
		return fmt.Sprintf("%s stored %d of %d bytes, and returned no error", call, c.Stored, c.Length)
	case c.Errno != "":
		return call + " failed with " + c.Errno
	}
	return fmt.Sprintf("%s was delayed by up to %v", call, c.Delay)
}
