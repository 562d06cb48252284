package transport

import (
	"fmt"
	"time"

	"chaosctl/server/internal/replication"
)

// maxClockOffset is the difference to the cluster's clock from which on a node warns.
const maxClockOffset = time.Second

// warnings remembers what is wrong, so that each problem is logged once. server/docs/replication.md lists the remedies.
type warnings struct {
	clockDiffers  bool
	clockUnknown  bool
	repaired      int64
	uncounted     int64
	uncountedAt   time.Duration // when that was last logged
	quarantinedAt time.Duration // when a quarantine was last logged
}

// checkHealth must be called with the lock.
func (d *Driver) checkHealth(now replication.Time, status replication.NodeStatus) {
	w, log, clock := &d.warnings, d.options.Logger, d.clock.Load()
	offset := time.Duration(clock.start-now.Wall) + now.Elapsed
	if differs := offset.Abs() > maxClockOffset; differs != w.clockDiffers {
		if w.clockDiffers = differs; differs {
			log.Warn(fmt.Sprintf("replication: the clock of this machine differs from the cluster's by %v; set up NTP", -offset.Round(time.Millisecond)))
		}
	}
	unknown := !clock.isReliable && len(d.peers) > 0 && now.Elapsed > d.dialTimeout()
	if unknown != w.clockUnknown {
		if w.clockUnknown = unknown; unknown {
			log.Warn("replication: the clocks of most nodes are not known or differ by more than a minute; expired memories are not removed")
		}
	}
	if status.Repaired > w.repaired {
		log.Warn(fmt.Sprintf("replication: sent %d rows again that a comparison found missing on peers", status.Repaired-w.repaired))
		w.repaired = status.Repaired
	}
	if status.Uncounted > w.uncounted && (w.uncountedAt == 0 || now.Elapsed-w.uncountedAt >= rejectionInterval) {
		log.Warn(fmt.Sprintf("replication: refused %d updates, because a node with a new disk has not caught up with all peers; "+
			"start or replace the missing nodes", status.Uncounted-w.uncounted))
		w.uncounted, w.uncountedAt = status.Uncounted, now.Elapsed
	}
}

// checkAck must be called with the lock, for each acknowledgement that this node sends.
func (d *Driver) checkAck(m *replication.Ack) {
	now := d.now().Elapsed
	if len(m.Quarantined) == 0 || d.warnings.quarantinedAt > 0 && now-d.warnings.quarantinedAt < rejectionInterval {
		return
	}
	d.warnings.quarantinedAt = now
	d.options.Logger.Warn(fmt.Sprintf("replication: this node cannot store %d changes of a peer; see ai-memory cluster status", len(m.Quarantined)),
		"first", m.Quarantined[0].Name)
}
