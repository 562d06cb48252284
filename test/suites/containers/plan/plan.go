// Package plan is the contract between the comparison with Docker and the probes in its containers.
package plan

import "time"

// Observer is the service that leads the probes through a plan, and collects what they see.
const Observer = "observer"

// Port is the port on which the probes call each other.
const Port = "7000"

// BeginPath takes the HTTP request that tells the observer that the engine has started the project.
const BeginPath = "/begin"

// The observer prints lines with these prefixes.
const (
	FaultLine  = "inject the fault of " // and a service; it is repeated until the service has started again
	ReportLine = "report: "             // and a Report in JSON; it is the last line
)

// Report has the observations of one run, by keys such as "a/parent".
type Report map[string]string

// FailureKey is the key of the reason for which a run did not reach the end of its plan.
const FailureKey = "project/failure"

// Condition is a condition of depends_on.
type Condition string

// The conditions.
const (
	Started   Condition = "service_started"
	Healthy   Condition = "service_healthy"
	Completed Condition = "service_completed_successfully"
)

// Fault ends a container from outside, and starts it again.
type Fault string

// The faults have the same names in Docker and in chaosctl.
const (
	Stop Fault = "stop"
	Kill Fault = "kill"
)

// Service says how the probe in a container behaves, and what happens to it.
type Service struct {
	Name      string
	IsJob     bool
	DependsOn map[string]Condition
	Awaits    []string // until these have started, a job does not end, and a server is not healthy
	IsBroken  bool     // a job exits with 1, and a health check never passes

	FailedStarts    int // the first starts exit with 1
	FailedChecks    int
	FirstCheckHangs bool
	CheckInterval   time.Duration // 0 without a health check

	Folders        []string // to write to and to list
	Files          []string // to read
	Names          []string // under which the others look it up
	ExtraHosts     []string
	HasMemoryLimit bool
	HasPidsLimit   bool

	Exits []int // it exits with each of these codes in turn
	// StaysDown predicts that the last exit is final. It only saves the observer a long wait: the report has the real number of starts.
	StaysDown    bool
	Fault        Fault         // after the exits
	IgnoredGrace time.Duration // the grace period, if it outlasts that on a stop
}

// The limits of the services that have them.
const (
	MemoryLimit = 64 << 20
	PidsLimit   = 100
)
