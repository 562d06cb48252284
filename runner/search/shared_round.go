package search

import "slices"

// sharedRound lets the tries of several targets run at the same time. Lost responses to 14 different requests cost 14 connections, and
// hardly more time than one of them.
type sharedRound struct {
	name     string
	capacity int // in targets; 0 if the target needs a round of its own
}

// guestShare divides the cost of a guest, which is a move that joins the round of another.
const guestShare = 16

// fillRound lets other targets share the round of a booked move, up to the round's capacity. It takes only targets that have had fewer
// tries and fewer hits than the move's own, counting pending tries as hits. First tries come first.
func (c *chain) fillRound(m *move) {
	host := m.target
	members := []*target{host}
	suits := func(t *target) bool {
		isBehind := t.tries < host.tries && t.hits+t.pending < host.hits+host.pending
		return t.round == host.round && t.setup == host.setup && isBehind && !slices.Contains(members, t)
	}
	for len(members) < host.round.capacity {
		t := host.activity().choose(func(t *target) bool { return suits(t) && t.urgency() > inDepth })
		if t == nil {
			t = host.activity().choose(suits)
		}
		if t == nil {
			return
		}
		members = append(members, t)
		guest := c.draft(t)
		b := book(guest, guestShare)
		b.position = len(m.entries)
		m.guests = append(m.guests, b)
		m.entries = append(m.entries, guest.entries...)
	}
}
