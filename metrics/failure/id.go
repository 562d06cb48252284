// Package failure defines the identity of a failure, and the one comparison of two identities.
package failure

import (
	"strings"

	"chaosctl/internal/input/message"
)

// ID identifies a failure across cycles and campaigns.
type ID struct {
	Signature Signature
	Scope
}

// Scope tells apart the failures that share a Signature. An empty field is unknown, or stands for any value.
type Scope struct {
	Disk      string  `json:"disk,omitempty"`      // of a loss: intact, power_cut or faulty
	Writes    string  `json:"writes,omitempty"`    // of a loss: newest or old; surplus if none is lost
	Operation string  `json:"operation,omitempty"` // of an outage: a name, or all; of an invariant: the one that has sent Request
	Request   Request `json:"request,omitempty"`   // to which it has been traced
	Role      string  `json:"role,omitempty"`      // whose processes or disks its faults have hit, if it has no request
}

// The values of a Scope.
const (
	IntactDisk    = "intact"
	PowerCutDisk  = "power_cut"
	FaultyDisk    = "faulty"
	NewestWrites  = "newest"
	OldWrites     = "old"
	SurplusWrites = "surplus"
	AllOperations = "all"
)

// Operation returns the Scope.Operation for the name of an operation. It quotes a name that would otherwise mean a total outage.
func Operation(name string) string {
	if name == AllOperations {
		return "'" + name + "'"
	}
	return message.OneLine(name)
}

// Breaks stands between an operation and an invariant in a title.
const Breaks = " breaks "

// Heading returns the title of a failure with the words that set its scope apart from the usual one.
func (s Scope) Heading(title string) string {
	var words []string
	if s.Writes == OldWrites {
		words = append(words, "old writes")
	}
	switch s.Disk {
	case PowerCutDisk:
		words = append(words, "at a power cut")
	case FaultyDisk:
		words = append(words, "after a disk fault")
	}
	if s.Operation != "" && s.Operation != AllOperations && !strings.HasPrefix(title, s.Operation+" ") {
		words = append(words, "operation: "+s.Operation)
	}
	if len(words) == 0 || title == "" {
		return title
	}
	return title + " (" + strings.Join(words, ", ") + ")"
}
