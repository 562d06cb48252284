package diskcalls

import (
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

// Follower sees each call that can change or sync a file, just before it runs or a rule makes it fail. If it returns a channel, the
// call waits until that is closed, and is shown again.
type Follower func(effect filecall.Effect, hasWaited bool) (wait <-chan struct{})

// admission returns nil if no follower needs a call. A follower must not see a held call sooner, because the node may end before it runs.
func (r *Run) admission(call seccomp.Call, decision seccomp.Decision) func() <-chan struct{} {
	follow := r.filter.followers()
	if follow == nil || r.filter.mode != Normal {
		return nil
	}
	hasWaited := false
	return func() <-chan struct{} {
		effect := r.decoder.Effect(call.PID, call.Number, call.Args)
		effect.Fails = decision.Errno != 0 || decision.Result != 0
		wait := follow(effect, hasWaited)
		hasWaited = true
		return wait
	}
}
