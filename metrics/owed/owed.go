// Package owed decides which nodes owe service to clients. The runner asks it whom to check, and the judge whom to blame.
// Promises about data play no part in it.
package owed

import (
	"slices"

	"chaosctl/metrics/history"
)

// MinAttempts is the number of attempts that proves an outage. Fewer may have failed by chance.
const MinAttempts = 3

// State is the state of a cluster at one instant.
type State struct {
	Absent   []int // dead, paused, or cut off from all untouched nodes
	Degraded []int // touched by a fault in another way: slow or half connected, for example
	Leaders  []int // the nodes that may lead; empty if the system names none
}

// Nodes returns the nodes that owe service. Of the history, it reads only the expectations and the roles.
func Nodes(h *history.History, s State) []int {
	touched := slices.Concat(s.Absent, s.Degraded)
	if !Survives(h, touched) {
		return nil
	}
	for _, node := range s.Degraded {
		// Elections replace a silent leader, but not one whose heartbeats still arrive.
		if !slices.Contains(s.Absent, node) && mayLead(h, s, node) {
			return nil
		}
	}
	var owing []int
	for node := range h.Expectations.Nodes {
		if !slices.Contains(touched, node) {
			owing = append(owing, node)
		}
	}
	return owing
}

func mayLead(h *history.History, s State, node int) bool {
	role := h.Roles.Of(node)
	switch {
	case role.Optional:
		return false
	case slices.Contains(s.Leaders, node):
		return true
	case !role.HoldsData:
		return false
	case h.Expectations.Sharded: // each shard has its own leader
		return true
	}
	followsAnother := slices.ContainsFunc(s.Leaders, func(leader int) bool {
		return role.CanReplace(h.Roles.Of(leader)) && !slices.Contains(s.Absent, leader)
	})
	return !followsAnother
}

// Survives reports whether the service promises to serve while some nodes are dead.
func Survives(h *history.History, dead []int) bool {
	count := func(selects func(history.Role) bool) census { return takeCensus(h, dead, selects) }
	if count(func(history.Role) bool { return true }).dead == 0 {
		return true
	}
	if h.Expectations.Guarantees.ManualFailover {
		return false
	}
	for _, role := range h.Roles {
		group := count(role.CanReplace)
		if !group.keeps(1) || !role.IsFrontEnd() && !group.canElect() {
			return false
		}
	}
	data := count(func(r history.Role) bool { return r.HoldsData })
	if h.Expectations.Sharded && data.dead > 1 { // any two may belong to one shard
		return false
	}
	backEnds := count(history.Role.IsBackEnd)
	return data.keeps(max(1, h.Expectations.Quorum)) && data.canElect() && backEnds.canElect()
}

// census counts some nodes, without those of optional roles.
type census struct{ alive, dead int }

func takeCensus(h *history.History, dead []int, selects func(history.Role) bool) census {
	var c census
	for node := range h.Expectations.Nodes {
		role := h.Roles.Of(node)
		switch {
		case role.Optional || !selects(role):
		case slices.Contains(dead, node):
			c.dead++
		default:
			c.alive++
		}
	}
	return c
}

func (c census) keeps(nodes int) bool { return c.dead == 0 || c.alive >= nodes }

// canElect needs no majority after one death, because failover promises to survive any one.
func (c census) canElect() bool { return c.dead <= 1 || c.alive > c.dead }
