package main

import (
	"fmt"
	"math/rand/v2"
	"time"
)

type action string

const (
	control      action = "none"
	kill         action = "kill"
	powerCut     action = "power_cut"
	pause        action = "pause"
	partition    action = "partition"
	killMajority action = "kill_majority"
	slowLeader   action = "slow_leader"
)

// fault is the first fault of a campaign.
type fault struct {
	action action
	node   int
	role   role          // of the node; empty unless the fault takes exactly one node away
	length time.Duration // 0 leaves the time of the restart to chaosctl
}

func drawFault(random *rand.Rand, s shape) fault {
	node := random.IntN(len(s.roles))
	actions := []action{control, kill, kill, kill, pause, pause}
	if s.isSynced && s.roles[node].holdsData() {
		actions = append(actions, powerCut, powerCut)
	}
	if s.topology != single {
		actions = append(actions, partition, partition)
	}
	if s.topology == replicated {
		actions = append(actions, killMajority, slowLeader)
	}
	f := fault{action: pick(random, actions...), node: node, role: s.roles[node]}
	switch f.action {
	case kill, powerCut:
		f.length = pick(random, 0, shortFault, longFault)
	case pause, partition:
		f.length = pick(random, shortFault, longFault, longFault)
	default:
		return fault{action: f.action, length: longFault}
	}
	return f
}

func (f fault) restartsServer() bool {
	return f.role.serves() && (f.action == kill || f.action == powerCut)
}

// String returns the fault as chaosctl spells it.
func (f fault) String() string {
	switch f.action {
	case kill, powerCut:
		if f.length == 0 {
			return fmt.Sprintf("%s(node=%d)", f.action, f.node)
		}
		return fmt.Sprintf("%s(node=%d,down=%s)", f.action, f.node, f.length)
	case pause:
		return fmt.Sprintf("pause(node=%d,for=%s)", f.node, f.length)
	case partition:
		return fmt.Sprintf("partition(nodes=%d,for=%s)", f.node, f.length)
	case killMajority:
		return fmt.Sprintf("kill(node=majority,down=%s)", f.length)
	case slowLeader:
		return fmt.Sprintf("latency(nodes=0,delay=%s,for=%s)", heartbeatTimeout, f.length)
	default:
		return string(f.action)
	}
}
