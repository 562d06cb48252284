package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/process/child"
	"chaosctl/reports/live"
	"chaosctl/reports/site"
	"chaosctl/runner/event"
)

const flagUI = "ui"

// anyLocalPort is a free port that only this host can reach.
const anyLocalPort = "127.0.0.1:0"

// optionalAddress is the value of a flag that may stand alone, as in --ui and --ui=ADDRESS.
type optionalAddress struct{ address string }

func (a *optionalAddress) String() string   { return a.address }
func (a *optionalAddress) IsBoolFlag() bool { return true } // for package flag, which then accepts the flag alone

func (a *optionalAddress) Set(text string) error {
	if text == "true" { // from package flag, for the flag alone
		text = anyLocalPort
	}
	a.address = text
	return checkAddress(flagUI, text)
}

func checkAddress(flag, text string) error {
	if _, port, err := net.SplitHostPort(text); err != nil || port == "" {
		return usageError("--%s: %q must be an address such as 127.0.0.1:8080", flag, text)
	}
	return nil
}

// optionalValueFlag is a flag that never takes the next word as its value.
type optionalValueFlag struct{ *cli.GenericFlag }

func (f optionalValueFlag) TakesValue() bool { return false }
func (f optionalValueFlag) String() string   { return cli.FlagStringer(f) }

func uiFlag() cli.Flag {
	return optionalValueFlag{&cli.GenericFlag{
		Name: flagUI, Value: &optionalAddress{}, DefaultText: "off",
		Usage: "show the campaign in a browser while it runs; --ui=ADDRESS selects an address, such as 127.0.0.1:8080",
	}}
}

// livePage shows a running campaign in a browser. Without --ui it is nil, and its methods do nothing.
type livePage struct {
	server *live.Server
	heal   child.HealSignal

	mu      sync.Mutex // guards running
	running map[int]site.RunningCycle
}

func (env Env) startLivePage(c *cli.Context, dir string) (*livePage, error) {
	ui, ok := c.Generic(flagUI).(*optionalAddress)
	if !ok || ui.address == "" {
		return nil, nil
	}
	p := &livePage{running: map[int]site.RunningCycle{}}
	server, err := env.listen(c.Context, flagUI, ui.address, live.Options{
		Runs: filepath.Dir(dir), Campaign: dir, Running: p.runningCycles, Heal: p.heal.Send,
	})
	if err != nil {
		return nil, err
	}
	p.server = server
	fmt.Fprintf(env.Stderr, "Follow the campaign at %s\n", server.URL())
	return p, nil
}

func (env Env) listen(ctx context.Context, flag, address string, o live.Options) (*live.Server, error) {
	o.Checkers = env.Registry.Checkers
	server, err := live.Start(ctx, address, o)
	if err != nil {
		return nil, &failure{exitRefused, codeOutput, fmt.Errorf("--%s: %w", flag, err)}
	}
	return server, nil
}

// healSignal returns the signal by which the page heals faults.
func (p *livePage) healSignal() *child.HealSignal {
	if p == nil {
		return nil
	}
	return &p.heal
}

func (p *livePage) handle(e event.Event) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.running[e.Shard]
	switch e.Type {
	case event.StageStarted:
		if now.Cycle != e.Cycle || e.Stage == "start" { // a cycle may begin again on another worker
			now.Active = nil
		}
		now.Fault, now.Cycle, now.Stage = e.Fault, e.Cycle, e.Stage
	case event.FaultInjected:
		now.Active = append(slices.Clone(now.Active), e.FaultWindow.Fault)
	case event.FaultHealed:
		if i := slices.Index(now.Active, e.FaultWindow.Fault); i >= 0 {
			now.Active = slices.Delete(slices.Clone(now.Active), i, i+1)
		}
	case event.CycleFinished, event.ShardStopped, event.ShardDied:
		if e.Type != event.CycleFinished || now.Cycle <= e.Cycle { // the result of a worker may come after its next cycle has begun
			delete(p.running, e.Shard)
		}
		return
	default:
		return
	}
	p.running[e.Shard] = now
}

func (p *livePage) runningCycles() []site.RunningCycle {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.SortedFunc(maps.Values(p.running), func(a, b site.RunningCycle) int {
		return cmp.Or(cmp.Compare(a.Fault, b.Fault), cmp.Compare(a.Cycle, b.Cycle))
	})
}

// close sends the last results to open pages.
func (p *livePage) close() error {
	if p == nil {
		return nil
	}
	return p.server.Close()
}
