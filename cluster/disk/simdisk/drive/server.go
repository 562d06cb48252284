package drive

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"log"
	"runtime/debug"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// Verb names a Request.
type Verb int

// The verbs, with the fields that they use besides Drive.
const (
	Create       Verb = iota // Layout and Blocks; answers with ID
	Arm                      // the next flush freezes the drive
	Freeze                   // Wait and Tear; answers with Loss
	Thaw                     // ends Arm and Freeze
	Restore                  // answers with the ID of a new drive, which has what the last Freeze left
	Apply                    // Rule; answers with its ID
	Remove                   // RuleID; answers with Hits
	Record                   // starts a recording
	EndRecording             // answers with Recording
	Suspend                  // rules affect nothing until Resume
	Resume                   // ends one Suspend
	Recorded                 // answers with Bytes
)

// Request is a message to Serve.
type Request struct {
	Verb   Verb
	Drive  uint64
	Layout Layout
	Blocks Blocks
	Wait   time.Duration
	Tear   Tear
	Rule   Rule
	RuleID uint64
}

// Response answers a Request.
type Response struct {
	Error     string
	ID        uint64
	Bytes     int64
	Loss      Loss
	Hits      Hits
	Recording Recording
}

// gcPercent keeps the memory of the process near the size of its blocks.
const gcPercent = 50

// Serve serves the mounted FUSE connection in a file descriptor, and answers requests in gob until their stream ends. The caller
// then has to exit, which ends the connection.
func Serve(connection int, requests io.Reader, responses io.Writer) error {
	debug.SetGCPercent(gcPercent)
	s := server{files: newFileSystem(), left: map[uint64]Blocks{}, rules: map[uint64]*activeRule{}}
	mounted, err := fuse.NewServer(s.files, fmt.Sprint("/dev/fd/", connection), &fuse.MountOptions{
		MaxWrite: MaxRequest, DisableSplice: true, DisableXAttrs: true, Logger: log.New(io.Discard, "", 0),
	})
	if err != nil {
		return fmt.Errorf("serve FUSE: %w", err)
	}
	go mounted.Serve() // ends with the process
	for in, out := gob.NewDecoder(requests), gob.NewEncoder(responses); ; {
		var request Request
		if err := in.Decode(&request); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		response, err := s.answer(request)
		if err != nil {
			response.Error = err.Error()
		}
		if err := out.Encode(response); err != nil {
			return err
		}
	}
}

type server struct {
	files    *fileSystem
	left     map[uint64]Blocks // by drive: what its last Freeze has left
	rules    map[uint64]*activeRule
	lastRule uint64
}

func (s *server) answer(q Request) (a Response, err error) {
	d := s.files.drive(q.Drive)
	switch {
	case q.Verb == Create:
		a.ID = s.files.add(newDrive(q.Layout, q.Blocks))
	case q.Verb == Remove: // a rule may outlive its drive
		if r := s.rules[q.RuleID]; r != nil {
			a.Hits = r.remove()
			delete(s.rules, q.RuleID)
		}
	case d == nil:
		err = fmt.Errorf("there is no drive %d", q.Drive)
	case q.Verb == Arm:
		d.arm()
	case q.Verb == Freeze:
		s.left[q.Drive], a.Loss = d.freeze(q.Wait, q.Tear)
	case q.Verb == Thaw:
		d.thaw()
	case q.Verb == Suspend:
		d.suspend(1)
	case q.Verb == Resume:
		d.suspend(-1)
	case q.Verb == Recorded:
		a.Bytes = d.recordedBytes()
	case q.Verb == Restore:
		a.ID = s.files.add(d.successor(s.left[q.Drive]))
		delete(s.left, q.Drive)
	case q.Verb == Apply:
		s.lastRule++
		a.ID, s.rules[s.lastRule] = s.lastRule, newActiveRule(q.Rule)
		d.apply(s.rules[a.ID])
	case q.Verb == Record:
		d.record()
	case q.Verb == EndRecording:
		a.Recording, err = d.endRecording()
	}
	return a, err
}
