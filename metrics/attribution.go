package metrics

// Attribution says which faults a failure needs, or else which ones came before it.
type Attribution struct {
	Faults []string `json:"faults"` // kinds, in the order in which they began
	// Shown means that the failure has happened with only these faults. Otherwise, any of them may be harmless.
	Shown bool `json:"shown"`
	// Harshness grows from 0, for faults that end no process, over a stop, a kill and a power cut, to a fault of the disk.
	Harshness int `json:"harshness"`

	// Of the smallest case that has failed, if trials have run:
	Schedule string `json:"schedule,omitempty"`
	Disk     string `json:"disk,omitempty"`   // as in Scope
	Folder   string `json:"folder,omitempty"` // has its cycles, within the folder of the campaign
}

// heading leaves out a harm to the disk that the failure does not need.
func (a Attribution) heading(s Scope, title string) string {
	if a.Schedule != "" {
		s.Disk = a.Disk
	}
	return s.Heading(title)
}

// Headline is Heading for the smallest case that fails.
func (f Failure) Headline() string { return f.Cause.heading(f.Scope, f.Title) }
