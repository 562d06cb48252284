package failure

import (
	"fmt"
	"regexp"
	"strings"
)

// Request names a request with its link, as in "api → db: COMMIT after INSERT INTO charges". A * in the name is a mask for one value.
type Request string

// AnyRequest stands for all requests of an operation.
const AnyRequest Request = "*"

const racePrefix = "race: "

// RaceWith stands for all requests at which a step can be held while a step of some operation runs. Steps count from 1.
func RaceWith(step int, operation string, itsStep int) Request {
	return Request(fmt.Sprintf("%sstep %d with step %d of %s", racePrefix, step, itsStep, operation))
}

// IsRace reports whether it is a result of RaceWith.
func (r Request) IsRace() bool { return strings.HasPrefix(string(r), racePrefix) }

func (r Request) split() (link, name string) {
	link, name, _ = strings.Cut(string(r), ": ")
	return link, name
}

// WholeLink returns the pattern for all requests between the same two roles, such as "api → db: *".
func (r Request) WholeLink() Request {
	link, _ := r.split()
	return Request(link + ": *")
}

// Covers reports whether a request equals another one, or stands for it. "POST /orders/*" does not cover "POST /orders/*/refund",
// which is other code. "POST /" covers each operation at that path, such as "POST / PutItem".
func (r Request) Covers(other Request) bool {
	switch {
	case r == other, r.hasOperationIn(other):
		return true
	case other == "" || other.IsRace() || !strings.Contains(string(r), "*"):
		return false
	case r == AnyRequest, r == other.WholeLink():
		return true
	}
	expression := strings.ReplaceAll(regexp.QuoteMeta(string(r)), `\*`, `[^/:. ]*`)
	isMatch, _ := regexp.MatchString("^"+expression+"$", string(other)) // a pattern that is no UTF-8 matches nothing
	return isMatch
}

func (r Request) hasOperationIn(other Request) bool {
	if strings.HasSuffix(string(r), "/trpc/*") { // A mask covers a procedure too, although that has dots.
		return strings.HasPrefix(string(other), strings.TrimSuffix(string(r), "*"))
	}
	_, name := r.split()
	return strings.HasPrefix(name, "POST /") && strings.HasPrefix(string(other), string(r)+" ")
}

// Overlaps reports whether two requests may be the same. Either may be unknown, or have a mask: a proxy that has seen fewer requests
// may keep a word which another one has recognized as a value.
func (r Request) Overlaps(other Request) bool {
	return r == "" || other == "" || r.Covers(other) || other.Covers(r)
}

// Commits reports whether a request is the commit after a write.
func (r Request) Commits(write Request) bool {
	_, name := write.split()
	return write != "" && r.WholeLink() == write.WholeLink() && strings.HasSuffix(string(r), " after "+name)
}
