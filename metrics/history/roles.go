package history

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
)

// Role is a group of nodes that run the same program.
type Role struct {
	Name      string `json:"name"`
	Count     int    `json:"count"`
	Serves    bool   `json:"serves"`     // clients send requests to its nodes
	HoldsData bool   `json:"holds_data"` // each of its nodes stores a copy of the data

	Group    string `json:"group,omitempty"`    // roles of one group can replace each other, such as etcd-1 and etcd-2
	Restarts bool   `json:"restarts,omitempty"` // its nodes may exit when they lose another role, and rely on a restart
	Optional bool   `json:"optional,omitempty"` // the other roles promise to serve without it
	External bool   `json:"external,omitempty"` // it stands for a third party: only its links get faults, and it is not judged
	Trusted  bool   `json:"trusted,omitempty"`  // the search tests its callers, and not its files

	// RestartAfterDiskError gives a trusted role the guarantee of that name, whatever the other roles promise.
	RestartAfterDiskError bool `json:"restart_after_disk_error,omitempty"`

	// Caller marks the external role of a user's own command. No random choice selects it, and no history has it.
	Caller bool `json:"-"`
}

// IsTested reports whether the search aims at the files and functions of the role.
func (r Role) IsTested() bool { return !r.External && !r.Trusted }

// CanReplace reports whether two roles are the same, or of one group.
func (r Role) CanReplace(other Role) bool {
	return r.Name == other.Name || r.Group != "" && r.Group == other.Group
}

// IsFrontEnd reports whether the role answers clients from the data of other nodes.
func (r Role) IsFrontEnd() bool { return r.Serves && !r.HoldsData }

// IsBackEnd reports whether the nodes of the role count for a majority.
func (r Role) IsBackEnd() bool { return !r.IsFrontEnd() && !r.External }

// Roles divides the nodes of a cluster, in the order of their numbers. Without roles, every node serves and holds data.
type Roles []Role

// Size returns the number of nodes, or 0 without roles.
func (r Roles) Size() int {
	size := 0
	for _, role := range r {
		size += role.Count
	}
	return size
}

// Of returns the role of a node.
func (r Roles) Of(node int) Role {
	for _, role := range r {
		if node -= role.Count; node < 0 {
			return role
		}
	}
	return Role{Serves: true, HoldsData: true}
}

// Members returns the nodes of a role.
func (r Roles) Members(name string) []int {
	return r.filter(r.Size(), func(role Role) bool { return role.Name == name })
}

// Serving returns the nodes that clients write to and read, in a cluster of a size.
func (r Roles) Serving(size int) []int {
	return r.filter(size, func(role Role) bool { return role.Serves })
}

// Holding returns the nodes that hold data, in a cluster of a size.
func (r Roles) Holding(size int) []int {
	return r.filter(size, func(role Role) bool { return role.HoldsData })
}

func (r Roles) filter(size int, keep func(Role) bool) []int {
	var nodes []int
	for node := range size {
		if keep(r.Of(node)) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// Serving returns the nodes that clients write to and read, without the given ones.
func (h *History) Serving(except ...int) []int {
	return each.Without(h.Roles.Serving(h.Expectations.Nodes), except)
}

// Holding returns the nodes that hold data, without the given ones.
func (h *History) Holding(except ...int) []int {
	return each.Without(h.Roles.Holding(h.Expectations.Nodes), except)
}

// MustServe reports whether the system has to accept changes while some nodes are down. With roles, that needs a node of each group,
// enough copies, and a majority of the nodes that are no front ends.
func (h *History) MustServe(down []int) bool {
	down = slices.DeleteFunc(slices.Clone(down), func(node int) bool { return h.Roles.Of(node).Optional })
	for _, role := range h.Roles {
		if len(each.Without(h.Roles.filter(h.Roles.Size(), role.CanReplace), down)) == 0 {
			return false
		}
	}
	if h.mayLackShard(down) {
		return false
	}
	e := h.Expectations
	backEnds := h.Roles.filter(e.Nodes, Role.IsBackEnd)
	majority := len(backEnds)/2 + 1
	return len(down) == 0 || !e.Guarantees.ManualFailover && len(h.Holding(down...)) >= e.Quorum && len(each.Without(backEnds, down)) >= majority
}

// Answering returns the nodes that must be readable while some nodes are down. A front end needs the nodes behind it.
func (h *History) Answering(down []int) []int {
	isFrontEnd := func(node int) bool { return h.Roles.Of(node).IsFrontEnd() }
	if h.MustServe(slices.DeleteFunc(slices.Clone(down), isFrontEnd)) {
		return h.Serving(down...)
	}
	return slices.DeleteFunc(h.Serving(down...), isFrontEnd)
}

// Source returns the node whose copy a node shows to clients. It is unknown for a front end before several copies.
func (h *History) Source(node int) (source int, isKnown bool) {
	if h.Roles.Of(node).HoldsData {
		return node, true
	}
	if holding := h.Holding(); len(holding) == 1 {
		return holding[0], true
	}
	return 0, false
}

// minRestarts is the number of restarts that a node gets after a fault, however late it exits.
const minRestarts = 3

// ReliesOnRestartUntil returns until when a node may exit because a fault has disturbed its use of other roles, or Never. It may
// notice a broken connection much later, so only a crash loop ends this: the node must survive a start after the time in which the other
// roles had to recover.
func (h *History) ReliesOnRestartUntil(w FaultWindow, node int) time.Duration {
	role := h.Roles.Of(node)
	isOfOtherGroup := func(other int) bool { return !role.CanReplace(h.Roles.Of(other)) }
	if !role.Restarts {
		return h.mayGiveUpStartUntil(w, node)
	}
	if w.InjectStarted == Never || (w.Killed || w.Restarted) && !slices.ContainsFunc(w.Nodes, isOfOtherGroup) {
		return Never
	}
	restarts := 0
	for _, r := range h.Restarts {
		if r.Node == node && r.Signaled == 0 && !r.followsPolicy(h.Exits) && r.Started > max(w.InjectStarted, w.Healed) {
			restarts++
			if restarts >= minRestarts && (!r.Patient || r.Started > recoveryDeadline(h, w, node)) {
				return r.Started
			}
		}
	}
	return Unbounded
}

// mayGiveUpStartUntil returns until when a node may exit because a fault has hit a request of its start, or Never. Failing fast is a
// correct response to that. A worker may count as ready long before its start is over.
func (h *History) mayGiveUpStartUntil(w FaultWindow, node int) time.Duration {
	isHit := slices.ContainsFunc(w.Requests, func(hit RequestHit) bool { return hit.From == node })
	isHinderedStart := func(r Restart) bool {
		isUnderFault := r.Node == node && w.InjectStarted <= r.Started && r.Started < w.HealStarted
		return isUnderFault && (r.Ready == Never || !h.Roles.Of(node).Serves)
	}
	if !isHit || w.Killed || w.Restarted || !w.HasInterval() || !slices.ContainsFunc(h.Restarts, isHinderedStart) {
		return Never
	}
	until := w.HealStarted + cmp.Or(h.Expectations.MaxRecovery, h.Expectations.SettleLimit)
	for _, r := range h.Restarts {
		if r.Node == node && r.Started > w.HealStarted {
			until = min(until, r.Started)
		}
	}
	return until
}

// recoveryDeadline returns when the nodes of a fault had to serve one that uses them.
func recoveryDeadline(h *History, w FaultWindow, user int) time.Duration {
	returned := max(w.InjectStarted, w.Healed)
	for _, node := range each.Without(slices.Concat(w.Nodes, w.Guests), []int{user}) {
		i := slices.IndexFunc(h.Restarts, func(r Restart) bool { return r.Node == node && r.Started > w.InjectStarted && r.Rejoined != Never })
		if i >= 0 && w.MayLeaveDown() {
			returned = max(returned, h.Restarts[i].Rejoined)
		}
	}
	return returned + cmp.Or(h.Expectations.MaxRecovery, h.Expectations.SettleLimit)
}

// followsPolicy reports whether a restart policy has made a restart. It does that at once, while the other roles may still be away.
func (r Restart) followsPolicy(exits []Exit) bool {
	return r.BySupervisor && slices.ContainsFunc(exits, func(e Exit) bool { return e.Node == r.Node && e.Supervised })
}

// AreDifferent reports whether some role cannot replace another one, as in an application with a database.
func (r Roles) AreDifferent() bool {
	return slices.ContainsFunc(r, func(role Role) bool { return !role.CanReplace(r[0]) })
}
