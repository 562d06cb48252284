package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
)

// windowRecorder writes the fault windows of the history, also for faults that could not be injected.
type windowRecorder struct {
	scope

	isSolo bool // one operation runs alone in its round
}

// WindowID identifies a fault by its cycle and its position in the schedule, from 0.
func WindowID(cycle, position int) string {
	if position == 0 {
		return fmt.Sprintf("f-%04d", cycle)
	}
	return fmt.Sprintf("f-%04d-%d", cycle, position+1)
}

func (r *windowRecorder) of(active fault.Injection, f *scheduledFault) history.FaultWindow {
	w := active.Window()
	w.ID = r.plan.windowID(f)
	w.Planned = r.plan.duration(f)
	w.Settlings = r.plan.settlingsBefore(f)
	w.Alone = r.isSolo
	return w
}

// add records a window. It is safe for faults that are active at the same time.
func (r *windowRecorder) add(w history.FaultWindow) {
	injection.MarkSparedData(r.nodes.harness, &w, r.nodes.upSince)
	for _, node := range w.Nodes {
		if supervisor := r.nodes.supervisor(node); supervisor != nil && w.Disk == history.DiskCorrupt {
			supervisor.Disable() // a node may refuse damaged files, which no restart changes
		}
	}
	r.rec.addWindow(w)
}

// addRequests completes a window at the end of the cycle.
func (r *windowRecorder) addRequests(id string, hits []history.RequestHit) {
	r.rec.withHistory(func(h *history.History) {
		if i := slices.IndexFunc(h.FaultWindows, func(w history.FaultWindow) bool { return w.ID == id }); i >= 0 && len(hits) > 0 {
			h.FaultWindows[i].Requests = r.public(hits)
		}
	})
}

// public masks the secrets in the names of requests as the log of requests does, so that the two can be matched.
func (r *windowRecorder) public(hits []history.RequestHit) []history.RequestHit {
	for i := range hits {
		hits[i].Name = r.plan.Redactor.Pattern(hits[i].Name)
	}
	return secret.AllFields(r.plan.Redactor, hits)
}

// addMissed records why the fault could not be injected, for the checkers. An injection that failed
// and could not be undone ends the campaign.
func (r *windowRecorder) addMissed(ctx context.Context, f *scheduledFault, err error) error {
	var unhealed *fault.UnhealedError
	var noTarget *fault.NoTargetError
	_, isStop := errors.AsType[*event.StopReason](err)
	switch {
	case errors.As(err, &unhealed):
		return &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case r.plan.Policy.AllowsMissedFaults && !isStop, errors.Is(err, clients.ErrFinished), errors.Is(err, fault.ErrNodeExited), errors.As(err, &noTarget):
		r.add(history.FaultWindow{
			ID: r.plan.windowID(f), Fault: f.String(), Planned: r.plan.duration(f),
			InjectStarted: history.Never, ActiveFrom: history.Never, HealStarted: history.Never, Healed: history.Never,
			Reason: err.Error(),
		})
		return nil
	}
	if _, isInvalid := errors.AsType[*fault.ParameterError](err); isInvalid { // every cycle would end like this
		r.rec.interrupt(&event.StopReason{Code: event.HarnessFailed, Message: err.Error()})
	}
	return fmt.Errorf("inject %v: %w", f, err)
}

// nameKills improves the reason of each fault that had no effect because its node was down. It names the other fault that had killed the
// node, which the first fault cannot know.
func (r *windowRecorder) nameKills(h *history.History) {
	if r.nodes.hasUnexplainedExit() {
		return
	}
	windows := h.FaultWindows
	for i := range windows {
		w := &windows[i]
		cause := ""
		for j, other := range windows {
			isNamed := func(node int) bool {
				return slices.Contains(w.Nodes, node) || strings.Contains(w.Reason, r.nodes.label(node)+" ")
			}
			if j == i || !other.MayLeaveDown() {
				continue
			}
			hitNodeEarlier := j < i && slices.ContainsFunc(other.Nodes, isNamed)
			if cause == "" || hitNodeEarlier {
				cause = other.Fault
			}
		}
		if cause != "" {
			w.Reason = strings.ReplaceAll(w.Reason, fault.ErrNodeExited.Error(), "the node was down after "+cause)
		}
	}
}
