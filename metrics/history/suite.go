package history

import "slices"

// Calls is the workload that runs a test suite once on a new cluster, and gives its HTTP calls the faults. Its family is Drivers.
const Calls = "calls"

// Suite is one run of a test suite whose calls chaosctl has seen.
type Suite struct {
	Calls  int       `json:"calls"`
	Tries  []CallTry `json:"tries,omitempty"`  // the faults that have hit a request, in their order
	Missed []string  `json:"missed,omitempty"` // the windows of those that have waited at a call in vain

	// Problem says why the run cannot test anything.
	Problem string `json:"problem,omitempty"`
	// Broken says which tests fail without any fault, and so judge nothing.
	Broken string `json:"broken,omitempty"`
	// Suspected is set if other tests have failed too, in a run that proves nothing by itself.
	Suspected bool `json:"suspected,omitempty"`
	// Failed is set if a test has failed under these faults twice, and has passed without them in between.
	Failed *FailedTest `json:"failed,omitempty"`
	// NeedsNewData is set if the tests have passed once, and then failed on the same data.
	NeedsNewData bool `json:"needs_new_data,omitempty"`
	// Notes has the observations that fail nothing.
	Notes []string `json:"notes,omitempty"`
}

// FailedTest is a test that has noticed a fault.
type FailedTest struct {
	Name      string `json:"name,omitempty"`      // empty if the output names none
	Assertion string `json:"assertion,omitempty"` // or else the end of the output
}

// CallTry is a fault at one request of one call.
type CallTry struct {
	Window string `json:"window"` // the ID of its fault
	Route  string `json:"route"`
	// Status is that of the first response, and Retry that of the last repetition. NoResponse stands for none, and 0 for no repetition.
	Status int        `json:"status"`
	Retry  int        `json:"retry,omitempty"`
	Result CallResult `json:"result"`
	// Difference names what is unusual about the call. Tries with the same cause mostly share it.
	Difference string `json:"difference,omitempty"`
	// AtProvider is set if it is about a change at an external role, which only some tests may look at.
	AtProvider bool `json:"at_provider,omitempty"`
	// IsProven is set if the application has had its time to repair the difference.
	IsProven bool `json:"proven,omitempty"`
	// IsRefuted is set in a record if further runs have not confirmed a failed test or a race.
	IsRefuted bool `json:"refuted,omitempty"`
}

// NoResponse is the status of a call whose connection has ended, or that has taken too long.
const NoResponse = -1

// CallResult says how a call has got over a fault.
type CallResult string

// The results, from the best to the worst.
const (
	CallClean      CallResult = "clean"      // its status, rows and requests are those of the recording
	CallExcused    CallResult = "excused"    // it has done no harm, but a test may stumble over the response to its retry, or over a skipped id
	CallRepeated   CallResult = "repeated"   // it is clean, apart from a request that the application has sent again
	CallDeviant    CallResult = "deviant"    // it differs in a way that only a test can judge
	CallRaced      CallResult = "raced"      // two copies at once have stored twice what a later copy does not store again
	CallDuplicated CallResult = "duplicated" // its first attempt has created an object twice at a provider
	CallRefused    CallResult = "refused"    // its retry has failed
	CallDamaged    CallResult = "damaged"    // Database has its effect, if that is proven
)

// IsBad reports whether a result fails the cycle once it is proven.
func (r CallResult) IsBad() bool {
	return slices.Contains([]CallResult{CallRaced, CallDuplicated, CallRefused, CallDamaged}, r)
}
