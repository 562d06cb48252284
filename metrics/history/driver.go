package history

import "time"

// Drivers is the family, and the name, of the workload without operations: the drivers of a description send all requests.
const Drivers = "drivers"

// Driver is a command that tests the service, such as a k6 script. The history knows its runs, but not its requests.
type Driver struct {
	Name        string      `json:"name"`
	Always      bool        `json:"always,omitempty"`        // it must also pass while no service is owed
	Eventually  bool        `json:"eventually,omitempty"`    // it does not run during the load
	UsesOneNode bool        `json:"uses_one_node,omitempty"` // that of its run; otherwise it may use any
	Runs        []DriverRun `json:"runs"`                    // one after the other
}

// DriverRun is one run of a Driver.
type DriverRun struct {
	Node     int           `json:"node"`
	Began    time.Duration `json:"began"`
	Ended    time.Duration `json:"ended"`
	Baseline bool          `json:"baseline,omitempty"` // the cluster had had no fault
	Final    bool          `json:"final,omitempty"`    // the faults were over
	Passed   bool          `json:"passed"`
	Error    string        `json:"error,omitempty"`   // how it has failed, such as its exit status
	Problem  string        `json:"problem,omitempty"` // why it has no result
	Detail   string        `json:"output,omitempty"`  // its end, unless it has passed
}
