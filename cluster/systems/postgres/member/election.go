package member

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// step looks at the other members and does what is due: to follow a new primary, or to become it.
func (m *member) step(ctx context.Context) error {
	peers := m.askPeers(ctx)
	own := m.currentStatus()
	primary, term := -1, own.Term
	for i, s := range peers {
		if s.Primary && (s.Term > term || s.Term == term && !own.Primary) {
			primary, term = i, s.Term
		}
	}
	switch {
	case primary >= 0:
		return m.joinPrimary(ctx, m.Addresses[primary], peers[primary])
	case own.Primary:
		return m.reign(ctx, own, peers)
	case !own.HasData:
		return nil
	}
	end, _ := m.server.progress(ctx)
	own = m.observe(false, false, end)
	if !m.isElectionDue(len(peers)) || !m.isBestCandidate(own, peers) {
		return nil
	}
	return m.runForPrimary(ctx, peers)
}

// reign keeps the member the primary, unless others have had a later election without a result. Only a new one ends their wait.
func (m *member) reign(ctx context.Context, own Status, peers map[int]Status) error {
	isChallenged := false
	for _, peer := range peers {
		isChallenged = isChallenged || peer.Term > own.Term
	}
	if !isChallenged {
		m.challenged = time.Time{}
	} else if m.challenged.IsZero() {
		m.challenged = time.Now()
	}
	if !isChallenged || time.Since(m.challenged) < patience {
		m.observe(true, true, 0)
		return nil
	}
	m.challenged = time.Time{}
	if err := m.save(func(s *Status) { s.Primary, s.Ready = false, false }); err != nil {
		return err
	}
	m.server.stop()
	return m.server.start(ctx)
}

// joinPrimary has the member replicate from a primary.
func (m *member) joinPrimary(ctx context.Context, address string, primary Status) error {
	own := m.currentStatus()
	follows := own.HasData && !own.Primary && m.following == address && own.Term == primary.Term
	if follows {
		end, replicates := m.server.progress(ctx)
		m.observe(true, replicates, end)
		if replicates {
			m.replicating = time.Now()
		}
		if time.Since(m.replicating) < copyAfter {
			return nil
		}
	}
	compatible := false
	if own.HasData && !follows {
		var err error
		if compatible, err = m.canContinue(ctx, own, primary); err != nil {
			return err
		}
	}
	if !compatible {
		if err := m.copyPrimary(ctx, address); err != nil {
			return fmt.Errorf("copy the data of the primary: %w", err)
		}
	}
	err := m.save(func(s *Status) { s.Term, s.Reigns, s.Primary, s.HasData = primary.Term, primary.Reigns, false, true })
	if err != nil {
		return err
	}
	m.following, m.replicating = address, time.Now()
	return m.server.follow(ctx, address)
}

// canContinue reports whether the member's log is a beginning of the primary's log. A former primary becomes a standby first.
func (m *member) canContinue(ctx context.Context, own, primary Status) (bool, error) {
	if own.Primary {
		m.server.stop()
		if err := m.server.start(ctx); err != nil {
			return false, fmt.Errorf("start the former primary as a standby: %w", err)
		}
	}
	end, err := m.server.endOfLog(ctx)
	if err != nil || continues(primary.Reigns, own.Reigns, end) {
		return err == nil, err
	}
	fmt.Fprintf(os.Stderr, "member %d: its log %v until %d is not a part of the primary's %v\n", m.Index, own.Reigns, end, primary.Reigns)
	return false, nil
}

// copyPrimary replaces the data of the member. Meanwhile, it takes no part in elections.
func (m *member) copyPrimary(ctx context.Context, address string) error {
	if err := m.save(func(s *Status) { s.HasData, s.Primary, s.Ready = false, false, false }); err != nil {
		return err
	}
	if err := m.server.copyFrom(ctx, address); err != nil {
		return errors.Join(err, m.keepData(ctx))
	}
	return m.server.start(ctx)
}

// keepData goes on with the data that a failed copy has left, as after a restart. The primary may be gone, and then the others need
// the member's vote.
func (m *member) keepData(ctx context.Context) error {
	if _, err := os.Stat(m.server.dataDir()); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := m.server.start(ctx); err != nil {
		return err
	}
	return m.save(func(s *Status) { s.HasData, s.End = true, 0 })
}

// waitForPrimary gives an elected member time to become the primary before the next election.
func (m *member) waitForPrimary() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastSeen = time.Now()
}

// isElectionDue reports whether most members are there and have waited long enough for a primary. All members together need not wait
// after they have started.
func (m *member) isElectionDue(peers int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lastSeen.IsZero() {
		return peers == len(m.Addresses)-1 || m.isMajority(peers+1) && time.Since(m.started) > patience
	}
	return m.isMajority(peers+1) && time.Since(m.lastSeen) > patience
}

func (m *member) isMajority(members int) bool { return members > len(m.Addresses)/2 }

// isBestCandidate reports whether no other member should become the primary, and none still sees one.
func (m *member) isBestCandidate(own Status, peers map[int]Status) bool {
	for i, peer := range peers {
		if peer.HasData && peer.End == 0 { // it does not know yet how far its log reaches
			return false
		}
		equal := !isBehind(peer.Reigns, peer.End, own.Reigns, own.End)
		if peer.SeesPrimary || isBehind(own.Reigns, own.End, peer.Reigns, peer.End) || equal && peer.HasData && i < m.Index {
			return false
		}
	}
	return true
}

// runForPrimary makes the member the primary if most members agree.
func (m *member) runForPrimary(ctx context.Context, peers map[int]Status) error {
	term := m.currentStatus().Term
	for _, peer := range peers {
		term = max(term, peer.Term)
	}
	term++
	m.following = ""
	if err := m.save(func(s *Status) { s.Term = term }); err != nil {
		return err
	}
	end, err := m.server.endOfLog(ctx)
	if err != nil {
		return err
	}
	reigns := upTo(m.currentStatus().Reigns, end)
	if votes := m.countVotes(ctx, peers, candidacy{term, reigns, end}); !m.isMajority(votes) {
		return fmt.Errorf("%d of %d votes in term %d are not enough", votes, len(m.Addresses), term)
	}
	reigns = append(reigns[:len(reigns):len(reigns)], reign{term, end})
	if err := m.save(func(s *Status) { s.Reigns = reigns }); err != nil {
		return err
	}
	if err := m.server.promote(ctx); err != nil {
		return fmt.Errorf("become the primary: %w", err)
	}
	return m.save(func(s *Status) { s.Primary, s.Ready = true, true })
}

// vote reports whether the member agrees that another one becomes the primary. It stops following the old one first, so that this
// one cannot count on it for further writes.
func (m *member) vote(ctx context.Context, c candidacy) bool {
	if !wait.For(ctx, m.turn) {
		return false
	}
	defer func() { m.turn <- struct{}{} }()
	own := m.currentStatus()
	if c.Term <= own.Term || own.Primary || !own.HasData || own.SeesPrimary {
		return false
	}
	m.following = ""
	if err := m.save(func(s *Status) { s.Term = c.Term }); err != nil {
		return false
	}
	end, err := m.server.endOfLog(ctx)
	if err != nil || isBehind(c.Reigns, c.End, upTo(own.Reigns, end), end) {
		return false
	}
	m.observe(false, false, end)
	m.waitForPrimary()
	return true
}
