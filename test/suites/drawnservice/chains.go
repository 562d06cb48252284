package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// link says how a second round follows the fault. That round restarts nodes, which ends most defects.
type link string

const (
	afterSettling link = "settled" // chaosctl must wait until the nodes work
	afterDelay    link = "delayed" // the restart comes on time, after a clear outage
	inBursts      link = "bursts"  // the same in a chain with bursts
)

func links() []link { return []link{afterSettling, afterDelay, inBursts} }

// withChain gives half of the shapes a second round, and all whose worker has a defect. It restarts the role with the defect.
func withChain(random *rand.Rand, s shape) shape {
	hasStuckWorker := s.defect != nil && s.defect.role == worker
	if s.fault.action == control || !hasStuckWorker && pick(random, true, false) {
		return s
	}
	s.link = pick(random, links()...)
	switch {
	case hasStuckWorker:
		s.restarted = worker
	case s.defect != nil:
		s.restarted = s.roles[0]
	default:
		s.restarted = pick(random, s.roles...)
	}
	return s
}

// rounds returns the schedule as chaosctl spells it, without its options.
func (s shape) rounds() string {
	var nodes []string
	for node, r := range s.roles {
		if r == s.restarted {
			nodes = append(nodes, strconv.Itoa(node))
		}
	}
	restart := fmt.Sprintf("kill(node=%s,down=20ms)", strings.Join(nodes, "+"))
	switch s.link {
	case afterSettling:
		return fmt.Sprintf("%s then %s", s.fault, restart)
	case afterDelay, inBursts:
		return fmt.Sprintf("%s then at once after %s %s", s.fault, longFault, restart)
	default:
		return s.fault.String()
	}
}
