package metrics

import "strings"

// Scope tells apart the failures that share a Signature. An empty field is unknown, or stands for any value.
type Scope struct {
	Disk      string `json:"disk,omitempty"`      // of a loss: intact, power_cut or faulty
	Writes    string `json:"writes,omitempty"`    // of a loss: newest or old; surplus if none is lost
	Operation string `json:"operation,omitempty"` // of an outage: a name, or all; of an invariant: the one that has sent Request
	Request   string `json:"request,omitempty"`   // to which it has been traced, as in Interruption
	Role      string `json:"role,omitempty"`      // whose processes or disks its faults have hit, if it has no request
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

// Overlaps reports whether two scopes may belong to one failure.
func (s Scope) Overlaps(other Scope) bool {
	agree := func(a, b string) bool { return a == "" || b == "" || a == b }
	isAtSameRequest := s.Request == "" || other.Request == "" || isSameRequest(s.Request, other.Request)
	return agree(s.Disk, other.Disk) && agree(s.Writes, other.Writes) && agree(s.Operation, other.Operation) &&
		isAtSameRequest && agree(s.Role, other.Role)
}

// dropAge forgets which writes are lost, because a request explains that. A surplus is another bug than a loss, so it stays.
func (s *Scope) dropAge() {
	if s.Writes != SurplusWrites {
		s.Writes = ""
	}
}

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
	if s.Operation != "" && s.Operation != AllOperations && !strings.HasPrefix(title, s.Operation+breaks) {
		words = append(words, "operation: "+s.Operation)
	}
	if len(words) == 0 || title == "" {
		return title
	}
	return title + " (" + strings.Join(words, ", ") + ")"
}
