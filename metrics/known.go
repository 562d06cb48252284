package metrics

// KnownFailure is a failure that neither fails nor stops a campaign.
type KnownFailure struct {
	Signature Signature `json:"signature"`
	Note      string    `json:"note,omitempty"`
	// Faults are the kinds that must all have had an effect before the symptom. A signature without a message of the service needs them.
	Faults []string `json:"faults,omitempty"`
}
