package cycle

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/behaviour"
	"chaosctl/runner/event"
	"chaosctl/runner/liveness"
)

// deployment is the state that lasts as long as a cluster. With Series.Reuse, that is several cycles. Each part of a cycle gets only
// its own field.
type deployment struct {
	nodes     clusterState   // of nodeSet
	logs      logState       // of logScanner
	faults    preparedFaults // of faultRunner
	rows      earlierRows    // of rereader
	inspected inspectedState // of inspector
	profiled  profiledState  // of profileRecorder

	peaks map[string][]history.ResourceUsage // as History.EarlierPeaks

	life     []liveness.Request // the operations of the attempts below, for the control of refusals
	attempts []history.Attempt  // the attempts that have ended on the cluster, in order
	cleanup  cleanupStack       // runs once all nodes have ended
}

func newDeployment() *deployment {
	return &deployment{
		nodes:     clusterState{recordedExits: map[int]int{}},
		logs:      logState{scanned: map[int]int64{}},
		faults:    preparedFaults{},
		inspected: inspectedState{files: map[int][]string{}},
	}
}

// pastCycles holds the facts that the cycles of a runner have found out about the system, on any cluster.
type pastCycles struct {
	writers           []int            // the nodes that accepted changes in the last warm-up
	hasWarmedUp       bool             // a cycle has reached its load
	hasSettleTimedOut bool             // the nodes of a cycle did not agree in time
	needsPeersToRead  bool             // a restarted node could not be read while it was cut off
	hasFinished       bool             // a cycle has its result
	worksConfined     bool             // a cycle without faults has passed, although the confinement has refused something
	wasShort          bool             // the last attempt took at most shortCycle
	refused           cluster.Refusals // by the confinements of all clusters
	read              readCalibration
	behaviours        behaviour.Known
	recording         []byte                    // of a suite
	needsCluster      bool                      // the schedule of that suite has more to run
	served            map[string]liveness.Known // by workload and number of nodes
	usual             map[string]liveness.Usual // the same

	driverMargin time.Duration // how long drivers run before and after the faults of a round
}

// clusterFailed handles a cluster that never worked. Before any cycle has reached its load, this
// ends the shard, because further cycles would fail the same way.
func (p *pastCycles) clusterFailed(err error) error {
	if p.hasWarmedUp || errors.Is(err, context.Canceled) {
		return err
	}
	return &event.StopReason{Code: event.NotReady, Message: err.Error()}
}

// wasUsedUp reports whether an application on a reused cluster has declined the warm-up, or every change after it. Earlier cycles may
// have bought the whole stock of a shop, so only a new cluster can show whether the service works.
func wasUsedUp(c *cycle) bool {
	if c.plan.Workload.Family != history.Applications || len(c.plan.precededBy) == 0 {
		return false
	}
	if stop := c.rec.stopReason; stop != nil {
		return stop.Code == event.WriteRefused
	}
	isDeclined := func(op history.Operation) bool { return op.Kind != history.Read && op.Code != 0 && !op.IsServerError() }
	return len(c.rec.history.Acked()) == 0 && slices.ContainsFunc(c.rec.history.Operations, isDeclined)
}
