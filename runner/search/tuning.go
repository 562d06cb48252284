package search

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/runner/schedule"
)

// TuningVariable names the environment variable with which the benchmark varies a search. It holds a JSON object with fields of Tuning.
const TuningVariable = "CHAOSCTL_SEARCH_TUNING"

// Tuning holds the numbers that decide where a search spends its time. None of them affects a verdict.
type Tuning struct {
	// Shares are the relative times of the activities.
	Shares map[string]float64 `json:"shares"`
	// SingleNodeShares replace them for a service with one node, whose bugs are mostly in its storage.
	SingleNodeShares map[string]float64 `json:"single_node_shares"`
	// ApplicationShares replace them for a service with different roles, whose bugs are mostly between those.
	ApplicationShares map[string]float64 `json:"application_shares"`
	// TrustedShare is the time of a trusted role, among those of all roles.
	TrustedShare float64 `json:"trusted_share"`
	// WaitCost is the part of a wait that counts, if other clusters can use the processors meanwhile.
	WaitCost float64 `json:"wait_cost"`
	// WasteFactor multiplies the cost of a move that had no effect, or has led to a failure that the campaign has already.
	WasteFactor float64 `json:"waste_factor"`

	// ChainLengths are the numbers of moves from which a chain draws its own.
	ChainLengths []int `json:"chain_lengths"`
	// BreadthLength is the least length of a chain of first tries.
	BreadthLength int `json:"breadth_length"`

	UsualClients int `json:"usual_clients"`
	BusyClients  int `json:"busy_clients"`
	LightBurst   int `json:"light_burst"`
	MediumBurst  int `json:"medium_burst"`
	// HeavyBurst is the first guess at the changes after which a service rotates logs, compacts or takes snapshots.
	HeavyBurst int `json:"heavy_burst"`
	// LeakBurst lets a large leak exceed the fixed allowance of a node, even if that gets only a third of the changes.
	LeakBurst int `json:"leak_burst"`
	// BacklogBurst fills the buffers of a client and still leaves several batches. Both usually hold about a thousand messages.
	BacklogBurst int `json:"backlog_burst"`
	// Growth multiplies the burst of a fill with each try.
	Growth int `json:"growth"`

	// CallsPerUpdate is how many calls of one kind an update of a file usually has.
	CallsPerUpdate int `json:"calls_per_update"`
	// CallsPerCommit is how many writes a commit of large values may have.
	CallsPerCommit int `json:"calls_per_commit"`

	// UrgentRequests keeps a large application from delaying all other activities. Its other requests fill up the shared rounds.
	UrgentRequests int `json:"urgent_requests"`
	// PoolSize is a little more than the default size of most pools of connections.
	PoolSize      int `json:"pool_size"`
	RequestBurst  int `json:"request_burst"`
	RepeatedBurst int `json:"repeated_burst"`
}

// defaultTuning follows the real bugs that each activity finds. docs/contributing/search.md has the reasons.
func defaultTuning() Tuning {
	return Tuning{
		Shares: map[string]float64{
			onRoles: 1, onLinks: 1, overlapping: 1, waiting: 1, filling: 1, catchingUp: 1,
			atSteps: 0.75, atRareSteps: 1, failingCalls: 1.5, atCrashPoints: 1, atFunctions: 1, atActions: 1,
			atRequests: 1, emptyingPools: 1, delayingRequests: 1, silencingRequests: 1, atCallers: 1, atRecoveries: 1,
			firstOutages: 16,
		},
		SingleNodeShares: map[string]float64{
			atCrashPoints: 5, failingCalls: 2, atSteps: 0.5, atRareSteps: 0.5, atFunctions: 0.25, atActions: 0.25, overlapping: 0.5,
		},
		ApplicationShares: map[string]float64{atSteps: 0.6, failingCalls: 0.5, silencingRequests: 3},

		TrustedShare: 1.0 / 3,
		WaitCost:     0.4,
		WasteFactor:  3,

		ChainLengths:  []int{3, 8, 16, 24, 36},
		BreadthLength: 8,

		UsualClients: 16,
		BusyClients:  32,
		LightBurst:   4,
		MediumBurst:  40,
		HeavyBurst:   500,
		LeakBurst:    4000,
		BacklogBurst: 4000,
		Growth:       4,

		CallsPerUpdate: 4,
		CallsPerCommit: 16,

		UrgentRequests: 16,
		PoolSize:       16,
		RequestBurst:   8,
		RepeatedBurst:  100,
	}
}

// ParseTuning returns the default numbers, changed by a JSON object. The text may be empty.
func ParseTuning(changes string) (Tuning, error) {
	t := defaultTuning()
	if changes == "" {
		return t, nil
	}
	decoder := json.NewDecoder(strings.NewReader(changes))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&t)
	if err == nil {
		err = t.check()
	}
	if err != nil {
		return defaultTuning(), fmt.Errorf("%s: %w", TuningVariable, err)
	}
	return t, nil
}

func (t Tuning) check() error {
	const maxCount, maxFactor = 100, 100
	factors := []float64{t.TrustedShare, t.WaitCost, t.WasteFactor}
	activities := slices.Sorted(maps.Keys(defaultTuning().Shares))
	for _, shares := range []map[string]float64{t.Shares, t.SingleNodeShares, t.ApplicationShares} {
		for activity, share := range shares {
			if !slices.Contains(activities, activity) {
				return fmt.Errorf("unknown activity %q: the activities are %s", activity, strings.Join(activities, ", "))
			}
			factors = append(factors, share)
		}
	}
	bursts := []int{t.LightBurst, t.MediumBurst, t.HeavyBurst, t.LeakBurst, t.BacklogBurst, t.RequestBurst, t.RepeatedBurst}
	counts := []int{t.BreadthLength, t.UsualClients, t.BusyClients, t.Growth, t.CallsPerUpdate, t.CallsPerCommit, t.UrgentRequests, t.PoolSize}
	counts = append(counts, t.ChainLengths...)
	switch {
	case slices.Min(factors) <= 0 || slices.Max(factors) > maxFactor:
		return fmt.Errorf("shares and factors must be above 0, and at most %d", maxFactor)
	case slices.Min(bursts) < 1 || slices.Max(bursts) > schedule.MaxBurst:
		return fmt.Errorf("bursts must be from 1 to %d", schedule.MaxBurst)
	case len(t.ChainLengths) == 0 || slices.Min(counts) < 1 || slices.Max(counts) > maxCount:
		return fmt.Errorf("lengths and counts must be from 1 to %d", maxCount)
	}
	return nil
}

func (t Tuning) sharesFor(cluster layout) map[string]float64 {
	shares := map[string]float64{}
	maps.Copy(shares, t.Shares)
	switch {
	case cluster.size == 1:
		maps.Copy(shares, t.SingleNodeShares)
	case cluster.hasDifferentRoles():
		maps.Copy(shares, t.ApplicationShares)
	}
	return shares
}
