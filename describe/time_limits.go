package describe

import (
	"cmp"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/describe/internal/request"
)

// The limits of a description that states no longer timeouts.
const (
	defaultListTimeout  = 10 * time.Second
	defaultStartTimeout = 10 * time.Second
	provisionTimeout    = time.Minute      // for the start of a node with an image, init or setup
	maxDerivedStart     = 10 * time.Minute // from the timings of health checks, some of which retry for hours
)

// timeLimits are the limits of a campaign that follow from the timeouts of requests.
type timeLimits struct {
	stated  time.Duration // by client, produce or write, for all requests of clients; may be 0
	longest time.Duration // for any operation of a client, with all its steps
	list    time.Duration // for one full read of a node; 0 for the default
	start   time.Duration // of a node; 0 for the default
	other   time.Duration // the sum of all timeouts, because the waits may follow each other
}

func timeLimitsOf(s *service, maxRecovery time.Duration) (l timeLimits) {
	r := s.requests
	l.stated = cmp.Or(cmp.Or(s.driver, &lastingClient{}).Timeout, r.produce.Spec().Timeout, r.write.Spec().Timeout)
	l.longest = l.inherited()
	for _, one := range present(r.write, r.delete, r.swap, r.read, r.leader, r.declare, r.produce, r.poll, r.commit, r.position, r.renew, r.release) {
		l.longest = max(l.longest, one.Spec().Timeout)
	}
	l.longest = max(l.longest, totalTimeout(r.acquire, l.inherited()), totalTimeout(r.writeSteps(), l.inherited()))
	for _, o := range r.operations {
		l.longest = max(l.longest, totalTimeout(o.steps, l.inherited()))
	}
	l.other = totalTimeout(r.all, 0) + s.redelivery + s.lockTTL
	l.list = r.readAll.Spec().Timeout
	if needed := max(l.longest, maxRecovery); l.list == 0 && needed > defaultListTimeout {
		l.list = needed
	}
	isStated := false
	for path, n := range s.topology.sections {
		l.start = max(l.start, startTimeout(n, r.starts[path]))
		isStated = isStated || n.ReadyTimeout > 0
	}
	if c := s.topology.compose; c != nil && !isStated {
		l.start = max(l.start, min(c.project.StartTime(), maxDerivedStart))
	}
	return l
}

// inherited returns the timeout of a client's request that has none of its own.
func (l timeLimits) inherited() time.Duration { return cmp.Or(l.stated, system.FailoverTimeout) }

// inheritedFrom is inherited for an adapter that is opened with a timeout. A campaign passes longest, but one slow operation must
// not lengthen the timeouts of the others.
func (l timeLimits) inheritedFrom(given time.Duration) time.Duration {
	if given == l.longest || given == 0 {
		return l.inherited()
	}
	return max(given, l.stated)
}

func totalTimeout(steps []*request.Request, byDefault time.Duration) (total time.Duration) {
	for _, r := range steps {
		total += cmp.Or(r.Spec().Timeout, byDefault)
	}
	return total
}

// startTimeout returns ready_timeout, or its default: that leaves each request of the start the time for two attempts.
func startTimeout(n *Node, start startRequests) time.Duration {
	needed := 2 * totalTimeout(start.all(), 0)
	switch {
	case n.ReadyTimeout > 0:
		return n.ReadyTimeout
	case len(start.init)+len(start.setup)+len(start.afterStart) > 0 || n.Image != "":
		return max(needed, provisionTimeout)
	case needed > defaultStartTimeout:
		return needed
	}
	return 0
}
