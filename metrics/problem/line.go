package problem

// String returns the line of a problem in all reports. It may have control characters.
func (p Problem) String() string {
	if p.Interruption != nil {
		return p.Title + " " + p.Interruption.String()
	}
	if faults := p.DescribeFaults(); faults != "" {
		return p.Title + ", " + faults
	}
	return p.Title
}
