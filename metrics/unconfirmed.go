package metrics

import "fmt"

// Unconfirmed is a cycle that the end of a search has cut off before its verdict. It has no record.
type Unconfirmed struct {
	Cycle    int    `json:"cycle"`
	Schedule string `json:"schedule"`
	Reason   string `json:"reason"` // completes "the time ended"
	// Suspect means that the cycle showed signs of a failure, so that its campaign cannot pass.
	Suspect bool `json:"suspect,omitempty"`
}

func (u Unconfirmed) String() string {
	return fmt.Sprintf("cycle %d is unconfirmed: the time ended %s", u.Cycle, u.Reason)
}

func addUnconfirmed(s *Summary, all []Unconfirmed) {
	s.Unconfirmed = all
	for _, u := range all {
		if !u.Suspect {
			s.Notes = append([]string{u.String()}, s.Notes...)
			continue
		}
		s.Verdict = Merge(s.Verdict, Inconclusive)
		s.Reasons = append(s.Reasons, fmt.Sprintf("%v; raise --for, or run its schedule, which --verbose prints", u))
	}
}
