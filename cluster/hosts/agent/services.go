package agent

import (
	"context"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/cluster/hosts/daemon"
)

// Service finds a node that chaosctl has not started.
type Service = daemon.Service

const (
	opClaim    wire.Op[claiming, wire.None]  = "claim"
	opObserve  wire.Op[Service, Service]     = "observe"
	opFind     wire.Op[Service, []ProcessID] = "find"
	opTryStart wire.Op[Undo, wire.None]      = "rehearse start"
	opRevive   wire.Op[Undo, wire.None]      = "revive"
)

type claiming struct{ Name, Holder string }

// Claim is claim.Set.Take on the host. The claim ends with the session.
func (a *Agent) Claim(ctx context.Context, name, holder string) error {
	return do(ctx, a, opClaim, claiming{name, holder})
}

// Observe returns a service with the record of how it runs now.
func (a *Agent) Observe(ctx context.Context, s Service) (Service, error) {
	return call(ctx, a, opObserve, s)
}

// Find returns the processes of a service, or why it has none.
func (a *Agent) Find(ctx context.Context, s Service) ([]ProcessID, error) {
	return call(ctx, a, opFind, s)
}

// RehearseStart returns an error if an undo could not start its service as recorded.
func (a *Agent) RehearseStart(ctx context.Context, u Undo) error { return do(ctx, a, opTryStart, u) }

// Revive starts the service of an undo, and returns once it has a process. The undo must be in the journal, and stays there.
func (a *Agent) Revive(ctx context.Context, u Undo) error {
	u.Command = new(u.Command.WithSecrets(a.secrets))
	return do(ctx, a, opRevive, u)
}

func (s *server) handleServices(h wire.Handlers) {
	opClaim.Handle(h, func(ctx context.Context, c claiming) (wire.None, error) {
		return wire.None{}, s.claims.Take(ctx, c.Name, c.Holder)
	})
	opObserve.Handle(h, func(ctx context.Context, service Service) (Service, error) { return service.Observe(ctx, s.start) })
	opFind.Handle(h, func(ctx context.Context, service Service) ([]ProcessID, error) { return service.Find(ctx, s.start) })
	opTryStart.Handle(h, func(ctx context.Context, u Undo) (wire.None, error) {
		return wire.None{}, u.Service.Rehearse(ctx, *u.Command, s.start)
	})
	opRevive.Handle(h, func(_ context.Context, u Undo) (wire.None, error) { return wire.None{}, u.Revive(s.startDetached) })
}
