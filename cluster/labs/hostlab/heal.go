package hostlab

import (
	"cmp"
	"context"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/internal/stdlib/joined"
)

// Healing is the result of Heal for one host.
type Healing struct {
	Host   string   `json:"host"`
	Clean  bool     `json:"clean"`
	Healed []string `json:"healed"`          // what was done
	Error  string   `json:"error,omitempty"` // why it is not known to be clean
}

// Heal ends all sessions on each host, and heals what they and earlier ones have left. A host that fails does not stop the others.
// Without destinations, it heals this host.
func Heal(ctx context.Context, destinations []string, o agent.Options) []Healing {
	open := func(host string) (*agent.Agent, error) { return agent.Remote(ctx, host, o) }
	if len(destinations) == 0 {
		destinations, open = []string{"localhost"}, func(string) (*agent.Agent, error) { return agent.Local(ctx, o) }
	}
	return HealWith(ctx, destinations, open)
}

// HealWith is Heal for hosts whose agents a function starts.
func HealWith(ctx context.Context, destinations []string, open func(string) (*agent.Agent, error)) []Healing {
	results, agents := make([]Healing, len(destinations)), make([]*agent.Agent, len(destinations))
	errs := make([]error, len(destinations))
	_ = joined.First(destinations, func(i int, host string) error {
		agents[i], errs[i] = open(host)
		return nil
	})
	for i, a := range agents { // two names of one host would end each other's sessions
		for _, earlier := range agents[:i] {
			if a != nil && earlier != nil && earlier.Identity == a.Identity && agents[i] != nil {
				agents[i], errs[i] = nil, a.Close()
			}
		}
	}
	_ = joined.First(agents, func(i int, a *agent.Agent) error {
		results[i] = Healing{Host: destinations[i], Healed: []string{}}
		if a != nil {
			done, err := a.HealAll(ctx)
			results[i].Healed, errs[i] = append(results[i].Healed, done...), cmp.Or(err, a.Close())
		}
		if results[i].Clean = errs[i] == nil; errs[i] != nil {
			results[i].Error = errs[i].Error()
		}
		return nil
	})
	return results
}
