package main

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/test/suites/containers/plan"
)

// progress records the starts, health checks and completion that the probe of one service has reported.
type progress struct {
	plan.Service
	address     string
	starts      int
	checks      int
	lastCheck   time.Time
	isHealthy   bool
	isCompleted bool
}

// registry receives the calls of the probes. Each probe waits for the reply before it acts, so the order of the calls is causal.
type registry struct {
	begun chan struct{}

	mu       sync.Mutex // guards the fields below
	services map[string]*progress
	facts    plan.Report
}

func newRegistry(services []plan.Service) *registry {
	r := &registry{begun: make(chan struct{}), services: map[string]*progress{}, facts: plan.Report{}}
	for _, s := range services {
		r.services[s.Name] = &progress{Service: s}
	}
	return r
}

func (r *registry) progress(service string) progress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return *r.services[service]
}

func (r *registry) record(service, key string, value any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.facts[service+"/"+key] = fmt.Sprint(value)
}

// Record adds observations to the report.
func (r *registry) Record(m Message, _ *bool) error { //nolint:unparam // net/rpc needs the error
	for key, value := range m.Facts {
		r.record(m.Service, key, value)
	}
	return nil
}

// Arrival announces a start of a container.
type Arrival struct{ Service, Address string }

// Assignment is the reply to an Arrival or to a health check.
type Assignment struct {
	Service      plan.Service
	Fails, Hangs bool
}

// Start counts a start. For the first one, it records whether the conditions of depends_on hold.
// A container has started before its probe can say so, which leaves service_started without such a record.
func (r *registry) Start(a Arrival, reply *Assignment) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[a.Service]
	s.address = a.Address
	s.starts++
	*reply = Assignment{Service: s.Service, Fails: s.starts <= s.FailedStarts}
	if s.starts > 1 {
		return nil
	}
	for name, condition := range s.DependsOn {
		switch condition {
		case plan.Healthy:
			r.facts[s.Name+"/waited for the health of "+name] = fmt.Sprint(r.services[name].isHealthy)
		case plan.Completed:
			r.facts[s.Name+"/waited for the end of "+name] = fmt.Sprint(r.services[name].isCompleted)
		}
	}
	return nil
}

// Check decides a health check. A busy host can only lengthen the time between two checks, so only a short one is recorded.
func (r *registry) Check(service string, reply *Assignment) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	// A check that has missed a short timeout can arrive together with the next one, and so can one of an earlier start.
	isInSequence := !s.FirstCheckHangs && s.FailedStarts == 0 && !wait.IsClosed(r.begun)
	if isInSequence && time.Since(s.lastCheck) < s.CheckInterval/2 {
		key := "/checked before the interval"
		if s.isHealthy {
			key += " although healthy"
		}
		r.facts[service+key] = "true"
	}
	s.lastCheck = time.Now()
	s.checks++
	reply.Hangs = s.FirstCheckHangs && s.checks == 1
	reply.Fails = reply.Hangs || s.IsBroken || s.checks <= s.FailedChecks || !s.IsJob && r.isWaiting(s)
	s.isHealthy = s.isHealthy || !reply.Fails
	return nil
}

// Complete replies whether a job may end.
func (r *registry) Complete(service string, mayEnd *bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	s.isCompleted = !r.isWaiting(s)
	*mayEnd = s.isCompleted
	return nil
}

// isWaiting needs mu.
func (r *registry) isWaiting(s *progress) bool {
	return slices.ContainsFunc(s.Awaits, func(name string) bool { return r.services[name].starts == 0 })
}
