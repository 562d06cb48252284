package memory_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
)

var rankNow = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestBoost(t *testing.T) {
	t.Parallel()
	day := 24 * time.Hour
	for _, test := range []struct {
		priority   int32
		accesses   int64
		confidence float64
		age        time.Duration
		want       float64
	}{
		{5, 0, 1, 0, 5.5},
		{1, 0, 0, 10 * day, 1},
		{10, 50, 1, 0, 13},
		{10, 1_000_000, 1, 0, 13},
		{1, 7, 0.5, 90 * day, 2.3},
		{5, 0, 1, -time.Minute, 5.5},            // clock skew
		{5, 0, 1, -9 * day, 4.5},                // the formula of 0.6.0 gives 14.5
		{5, 0, 1, -10 * day, 4.5},               // the formula of 0.6.0 divides by zero
		{5, 0, 1, -math.MaxInt64, 4.5},          // 292 years in the future
		{1, 0, 0, math.MaxInt64, 0.5 + 9.37e-5}, // 292 years ago
	} {
		got := memory.Boost(test.priority, test.accesses, test.confidence, rankNow.Add(-test.age), rankNow)
		if math.Abs(got-test.want) > 1e-7 {
			t.Errorf("%+v: got %v", test, got)
		}
	}
	if got := memory.Boost(5, 0, 1, time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC), rankNow); got != 4.5 {
		t.Errorf("boost of a memory updated in the year 9999: %v, want 4.5", got)
	}
	got := []float64{memory.TierBoost(memory.TierShort), memory.TierBoost(memory.TierMid), memory.TierBoost(memory.TierLong)}
	if diff := cmp.Diff([]float64{0, 1, 3}, got); diff != "" {
		t.Errorf("TierBoost (-want +got):\n%s", diff)
	}
}

func TestRank(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		inputs []memory.RankInput
		limit  int
		want   []memory.RankResult
	}{
		"none":     {nil, 10, []memory.RankResult{}},
		"limit 0":  {[]memory.RankInput{{TextScore: 1}}, 0, []memory.RankResult{}},
		"negative": {[]memory.RankInput{{TextScore: 1}}, -1, []memory.RankResult{}},
		"better text score first": {
			[]memory.RankInput{{TextScore: 1e-6, Boost: 5}, {TextScore: 1.1e-6, Boost: 5}}, 10,
			[]memory.RankResult{{Index: 1, Score: 5 + 1.1e-6}, {Index: 0, Score: 5 + 1e-6}},
		},
		"equal text scores by boost": {
			[]memory.RankInput{{TextScore: 1, Boost: 5}, {TextScore: 1, Boost: 5.001}, {TextScore: 1, Boost: 4}}, 2,
			[]memory.RankResult{{Index: 1, Score: 6.001}, {Index: 0, Score: 6}},
		},
		"ties in input order": {
			[]memory.RankInput{{TextScore: 1, Boost: 5}, {TextScore: 1, Boost: 5}}, 10,
			[]memory.RankResult{{Index: 0, Score: 6}, {Index: 1, Score: 6}},
		},
		"a boost difference of 3 changes the order": {
			[]memory.RankInput{{TextScore: 2, Boost: 4}, {TextScore: 1, Boost: 7}}, 10,
			[]memory.RankResult{{Index: 1, Score: 8}, {Index: 0, Score: 6}},
		},
		"a boost difference of 1 does not, so a score is lowered": {
			[]memory.RankInput{{TextScore: 0.2, Boost: 4}, {TextScore: 0.1, Boost: 5}}, 10,
			[]memory.RankResult{{Index: 0, Score: 4.2}, {Index: 1, Score: 4.2}},
		},
	} {
		if diff := cmp.Diff(test.want, memory.Rank(test.inputs, test.limit)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// candidate holds the values of a memory that affect its rank.
type candidate struct {
	textScore  float64
	priority   int32
	accesses   int64
	confidence float64
	tier       memory.Tier
	age        time.Duration
}

func (c candidate) rankInput() memory.RankInput {
	return memory.RankInput{
		TextScore: c.textScore,
		Boost:     memory.Boost(c.priority, c.accesses, c.confidence, rankNow.Add(-c.age), rankNow) + memory.TierBoost(c.tier),
	}
}

// randomCandidates returns memories with different text scores.
func randomCandidates(r *rand.Rand) []candidate {
	all := make([]candidate, 2+r.IntN(60))
	for i := range all {
		all[i] = candidate{
			textScore: float64(1+i) * math.Pow(10, float64(r.IntN(3)-6)*float64(r.IntN(2))),
			priority:  1 + r.Int32N(10), accesses: r.Int64N(60), confidence: r.Float64(),
			tier: memory.Tiers()[r.IntN(3)], age: time.Duration(r.Int64N(int64(1000 * time.Hour))),
		}
		for slices.ContainsFunc(all[:i], func(c candidate) bool { return c.textScore == all[i].textScore }) {
			all[i].textScore *= 1 + 1e-9
		}
	}
	return all
}

// rankOf returns the position of one memory after ranking.
func rankOf(all []candidate, one int) int {
	inputs := make([]memory.RankInput, len(all))
	for i, c := range all {
		inputs[i] = c.rankInput()
	}
	return slices.IndexFunc(memory.Rank(inputs, len(all)), func(r memory.RankResult) bool { return r.Index == one })
}

// TestRankIsBounded checks how far priority, recency and all boosts together move a memory, as documented in
// server/docs/search.md.
func TestRankIsBounded(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // reproducible
	maxShift := map[string]int{}
	measure := func(what string, all []candidate, one int, change func(*candidate)) {
		t.Helper()
		before := rankOf(all, one)
		changed := slices.Clone(all)
		change(&changed[one])
		after := rankOf(changed, one)
		maxShift[what] = max(maxShift[what], after-before, before-after)
	}
	for range 3000 {
		all := randomCandidates(r)
		one := r.IntN(len(all))
		better := 0
		for _, c := range all {
			if c.textScore > all[one].textScore {
				better++
			}
		}
		all[one].priority = 1
		measure("priority", all, one, func(c *candidate) { c.priority = 10 })
		all[one].age = 100 * 365 * 24 * time.Hour
		measure("recency", all, one, func(c *candidate) { c.age = 0 })
		measure("future", all, one, func(c *candidate) { c.age = -10 * 24 * time.Hour })
		maxShift["all"] = max(maxShift["all"], better-rankOf(all, one), rankOf(all, one)-better)

		similar := make([]candidate, len(all))
		for i := range similar {
			similar[i] = all[one]
			similar[i].textScore = all[i].textScore
		}
		measure("priority among similar", similar, one, func(c *candidate) { c.priority = 10 })
		measure("recency among similar", similar, one, func(c *candidate) { c.age = 0 })
		if got := rankOf(similar, one); got != better {
			t.Fatalf("memory at position %d, but %d similar memories have a better text score", got, better)
		}
	}
	for what, bound := range map[string]int{
		"priority": 10, "recency": 8, "future": 8, "all": memory.MaxRankShift,
		"priority among similar": 2, "recency among similar": 0,
	} {
		if maxShift[what] > bound {
			t.Errorf("%s moved a memory by %d positions, want at most %d", what, maxShift[what], bound)
		}
	}
	if maxShift["priority"] < 3 || maxShift["all"] < 4 {
		t.Errorf("the random memories barely move: %v", maxShift)
	}
}

// TestFutureGainsNothing checks that an updated_at in the future never ranks higher than one in the past.
func TestFutureGainsNothing(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(2, 2)) //nolint:gosec // reproducible
	for range 100 {
		all := randomCandidates(r)
		all[1] = all[0]
		all[0].age = time.Duration(r.Int64N(int64(10 * 365 * 24 * time.Hour)))
		all[1].age = -2*time.Minute - time.Duration(r.Int64N(int64(20*24*time.Hour)))
		if a, b := rankOf(all, 0), rankOf(all, 1); a > b {
			t.Fatalf("position %d with a past date, %d with a future date", a, b)
		}
	}
}

// TestRankLimit checks that the limit does not change the order.
func TestRankLimit(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(3, 3)) //nolint:gosec // reproducible
	for range 500 {
		var inputs []memory.RankInput
		for _, c := range randomCandidates(r) {
			c.textScore = math.Round(c.textScore) // makes some equal
			inputs = append(inputs, c.rankInput())
		}
		all := memory.Rank(inputs, len(inputs))
		for i, one := range all[1:] {
			if one.Score > all[i].Score {
				t.Fatalf("the score rises from %v to %v", all[i].Score, one.Score)
			}
		}
		limit := r.IntN(len(inputs) + 5)
		if diff := cmp.Diff(all[:min(limit, len(all))], memory.Rank(inputs, limit)); diff != "" {
			t.Fatalf("the first %d (-of all +got):\n%s", limit, diff)
		}
	}
}

func TestProximityFactorAndRoundScore(t *testing.T) {
	t.Parallel()
	for pair, want := range map[[2]string]float64{
		{"a", "a"}: 1, {"a/b/c", "a/b/c"}: 1, {"a/b/c", "a/b"}: 1 / 1.3, {"a/b/c", "a"}: 1 / 1.6, {"a", "a/b"}: 1,
	} {
		if got := memory.ProximityFactor(pair[0], pair[1]); math.Abs(got-want) > 1e-9 {
			t.Errorf("ProximityFactor(%q, %q) = %v, want %v", pair[0], pair[1], got, want)
		}
	}
	for score, want := range map[float64]float64{7.7438: 7.744, 0.0625: 0.063, -0.0625: -0.063, 8.4999: 8.5, 0: 0} {
		if got := memory.RoundScore(score); got != want {
			t.Errorf("RoundScore(%v) = %v", score, got)
		}
	}
}
