package campaign

import (
	"context"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/faults/fault"
)

// inspect surveys a service that runs already.
func (p *Plan) inspect(ctx context.Context) (err error) {
	server := p.Attached()
	if server == nil {
		return nil
	}
	var faults []fault.Fault
	for _, s := range p.Schedules {
		faults = append(faults, s.Faults()...)
	}
	p.Survey = attach.Survey{Service: p.Service.Name, Faults: p.Faults, Prefix: server.Attached().Prefix(p.ID, p.Seed.String())}
	if p.Confirmed {
		p.Consent = attach.Given
	}
	err = p.Survey.Inspect(ctx, p.Place, server, faults, p.Consent)
	return err
}

// checkConfirmed returns an error if the user has not allowed the faults of the campaign on an existing service.
func (p *Plan) checkConfirmed() error {
	switch {
	case p.Place.IsDisposable():
	case p.Confirmed:
		p.Survey.Confirm()
	case !p.Survey.IsConfirmed():
		return attach.ErrUnconfirmed
	}
	return nil
}
