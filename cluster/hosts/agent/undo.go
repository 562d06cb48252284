package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/journal"
	"chaosctl/cluster/hosts/agent/wire"
)

const (
	opJournal wire.Op[Undo, string]      = "journal"
	opForget  wire.Op[string, wire.None] = "forget"
	opHeal    wire.Op[bool, healing]     = "heal"
)

// Entry is an undo in the journal of a host. The host applies it at the end of the session, unless it is forgotten.
type Entry struct {
	agent *Agent
	name  string
}

// Journal returns once the host has stored how to take back a change. Make the change afterwards.
func (a *Agent) Journal(ctx context.Context, u Undo) (Entry, error) {
	if u.Command != nil { // the process that heals the host prints the command's output
		u.Command = new(u.Command.WithSecrets(a.secrets))
	}
	name, err := call(ctx, a, opJournal, u)
	return Entry{a, name}, err
}

// Forget removes the entry. It can be called again.
func (e Entry) Forget(ctx context.Context) error { return do(ctx, e.agent, opForget, e.name) }

// HealAbandoned heals what sessions have left whose agent and guardian are both gone, and says what it has done.
func (a *Agent) HealAbandoned(ctx context.Context) ([]string, error) { return a.heal(ctx, false) }

// HealAll also ends all other sessions on the host, and removes chains that have no journal.
func (a *Agent) HealAll(ctx context.Context) ([]string, error) { return a.heal(ctx, true) }

// healing is the result of opHeal. A failure in one session does not hide what was done in others.
type healing struct {
	Done    []string
	Failure string
}

func (a *Agent) heal(ctx context.Context, all bool) ([]string, error) {
	result, err := call(ctx, a, opHeal, all)
	if result.Failure != "" {
		err = fmt.Errorf("host %s: %s", a.Name, result.Failure)
	}
	return result.Done, err
}

func (s *server) handleJournal(h wire.Handlers) {
	opJournal.Handle(h, func(_ context.Context, u Undo) (string, error) { return s.journal.Add(u) })
	opForget.Handle(h, func(_ context.Context, name string) (wire.None, error) { return wire.None{}, s.journal.Forget(name) })
	opHeal.Handle(h, s.healOthers)
}

func (s *server) healOthers(ctx context.Context, all bool) (result healing, _ error) {
	var errs []error
	for _, j := range journal.All(s.sessionsDir()) {
		if j.Dir != s.journal.Dir {
			done, err := s.healOther(ctx, j, all)
			result.Done, errs = append(result.Done, done...), append(errs, err)
		}
		_ = j.Lock.Close()
	}
	if all {
		done, err := s.removeOrphanedChains()
		result.Done, errs = append(result.Done, done...), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		result.Failure = err.Error()
	}
	return result, nil
}

// guardianTimeout bounds the wait for the guardian of a session that was ended by hand. After it, both heal.
const guardianTimeout = 5 * time.Second

func (s *server) healOther(ctx context.Context, j *journal.Journal, evenIfHeld bool) (done []string, err error) {
	if !j.TryLock() {
		if !evenIfHeld {
			return nil, nil
		}
		done = append([]string{fmt.Sprintf("end the session of agent %d", j.Agent.PID)}, j.Pending()...)
		endAgent(j)
		ctx, cancel := context.WithTimeout(ctx, guardianTimeout)
		defer cancel()
		_ = cluster.Await(ctx, 10*time.Millisecond, func(context.Context) error {
			if !j.TryLock() {
				return cluster.ErrRunning
			}
			return nil
		})
	}
	more, err := j.Heal(s.startDetached)
	done = append(done, slices.DeleteFunc(more, func(what string) bool { return slices.Contains(done, what) })...)
	if _, statErr := os.Stat(j.Dir); err != nil && statErr == nil {
		err = fmt.Errorf("a fault of an earlier run is not healed: %w; heal it yourself, and remove %s", err, j.Dir)
	}
	return done, err
}

func (s *server) removeOrphanedChains() (done []string, err error) {
	for _, c := range s.firewall().Chains() {
		if _, statErr := os.Stat(s.sessionsDir() + "/" + c.Session()); statErr == nil {
			continue
		}
		if err := s.firewall().Remove(c); err != nil {
			return done, err
		}
		done = append(done, removalOf(c))
	}
	return done, nil
}
