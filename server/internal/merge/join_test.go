// These tests compute a lot in one goroutine.
//ci:race never

package merge

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/test/support/needs"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// replica is one node's state of a key, changed by random requests.
type replica struct {
	state         Item
	skew          int64
	mayRefuse     bool // requests; then no other replica uses the same times
	index         int64
	before, after Item // of the last request that may be refused
}

func newReplicas(r *rand.Rand) []*replica {
	replicas := make([]*replica, 3)
	mayRefuse := r.IntN(2) == 0
	for i := range replicas {
		replicas[i] = &replica{state: Item{Key: Key{Namespace: "n", Name: "t"}}, skew: r.Int64N(20), mayRefuse: mayRefuse, index: int64(i)}
	}
	return replicas
}

// change makes a random request at a time that other replicas may use, too.
func (p *replica) change(r *rand.Rand, step int64) {
	at := start.UnixNano() + step + p.skew
	if p.mayRefuse {
		at += 1_000_000*step + 10_000*p.index
	}
	if p.mayRefuse && p.after.Life != 0 && r.IntN(4) == 0 {
		p.state = Join(p.state, Withdraw(p.before, p.after, Times(p.before, p.after)))
		p.after = Item{}
		return
	}
	before := p.state
	defer func() {
		if p.after.Life == 0 && p.state.Exists() || p.state.details().Ended == before.details().Ended {
			p.before, p.after = before, p.state
		}
	}()
	if p.state.Life != 0 && !p.state.Exists() && !p.state.Expired() && r.IntN(3) == 0 {
		p.state = End(p.state)
		return
	}
	if p.state.Memory == nil && r.IntN(4) == 0 {
		p.state = CreateWeakly(p.state, randomMemory(r, at), at)
		return
	}
	if p.state.Memory == nil || r.IntN(4) == 0 {
		p.state = Create(p.state, randomMemory(r, at), at)
		return
	}
	switch r.IntN(9) {
	case 0:
		p.state = Delete(p.state, at)
	case 3:
		p.state = SetID(p.state, fmt.Sprint("id", r.Uint64()), at)
	case 1:
		if p.state.Memory.ExpiresAt != nil {
			p.state = Expire(p.state)
		}
	case 2:
		p.state = Touch(p.state, at+int64(time.Hour), memory.DefaultLifetimes())
	default:
		p.state = Update(p.state, randomPatch(r, at), at)
	}
}

func randomMemory(r *rand.Rand, at int64) memory.Memory {
	m := memory.Memory{
		ID: fmt.Sprint("id", r.Uint64()), Title: "t", Namespace: "n", Content: fmt.Sprint(r.IntN(9)), Source: "api",
		Tier: memory.Tiers()[r.IntN(3)], Tags: []string{fmt.Sprint(r.IntN(9))}, Priority: 1 + r.Int32N(9), Confidence: 1,
		CreatedAt: memory.FormatTime(time.Unix(0, at)), UpdatedAt: memory.FormatTime(time.Unix(0, at)),
		Metadata: fmt.Appendf(nil, `{"agent_id":"a%d"}`, r.IntN(3)),
	}
	m.ExpiresAt = memory.DefaultLifetimes().Expiry(m.Tier, time.Unix(0, at))
	return m
}

func randomPatch(r *rand.Rand, at int64) memory.Patch {
	var p memory.Patch
	switch r.IntN(5) {
	case 0:
		p.Content = new(fmt.Sprint(r.IntN(9)))
	case 1:
		p.Tags = []string{fmt.Sprint(r.IntN(9))}
	case 2:
		p.Priority = new(1 + r.Int32N(9))
	case 3:
		p.Tier = &memory.Tiers()[r.IntN(3)]
	default:
		p.ExpiresAt = new(memory.FormatTime(time.Unix(0, at).Add(time.Duration(r.IntN(3)) * time.Hour)))
	}
	return p
}

func sameState(t *testing.T, seed uint64, law string, want, got Item) {
	t.Helper()
	want.Origin, got.Origin = Origin{}, Origin{}
	if !Equal(want, got) {
		t.Fatalf("seed %d: join is not %s (-want +got):\n%s", seed, law, cmp.Diff(want, got))
	}
	if want.Hash() != got.Hash() {
		t.Fatalf("seed %d: equal states have different hashes", seed)
	}
}

// randomStates returns the states of three nodes after random requests and exchanges.
func randomStates(r *rand.Rand) (a, b, c Item) {
	replicas := newReplicas(r)
	for step := range int64(12) {
		p := replicas[r.IntN(3)]
		if p.change(r, step); r.IntN(3) == 0 {
			p.state = Join(p.state, replicas[r.IntN(3)].state)
		}
	}
	return replicas[0].state, replicas[1].state, replicas[2].state
}

// TestJoinLaws checks that the order in which nodes learn of changes does not matter.
func TestJoinLaws(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for seed := range uint64(20_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		a, b, c := randomStates(r)
		sameState(t, seed, "idempotent", a, Join(a, a))
		sameState(t, seed, "commutative", Join(a, b), Join(b, a))
		sameState(t, seed, "absorbing", Join(a, b), Join(Join(a, b), b))
		hasRefused := a.details().Withdrawn != nil || b.details().Withdrawn != nil || c.details().Withdrawn != nil
		if !hasRefused && a.Life == b.Life && b.Life == c.Life && a.Memory != nil && b.Memory != nil && c.Memory != nil {
			sameState(t, seed, "associative within a life", Join(Join(a, b), c), Join(a, Join(b, c)))
		}
		for round := 0; !Equal(a, b) || !Equal(b, c); round++ {
			if round > 100 {
				t.Fatalf("seed %d: nodes do not converge:\n%s\n%s", seed, cmp.Diff(a, b), cmp.Diff(b, c))
			}
			switch r.IntN(3) {
			case 0:
				a = Join(a, b)
			case 1:
				b = Join(b, c)
			default:
				c = Join(c, a)
			}
		}
	}
}

// TestWeakMemories creates weak memories with one title, one after the other, on nodes that do not know of each other's.
func TestWeakMemories(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	at := start.UnixNano()
	key := Key{Namespace: "n", Name: "title"}
	first := CreateWeakly(Item{Key: key}, randomMemory(r, at), at)
	trace := Delete(first, at+1e6)
	second := CreateWeakly(Item{Key: key}, randomMemory(r, at+2e6), at+2e6)
	if !HasEnded(trace, second) {
		t.Error("the deletion of an earlier memory removes a later one, and its client does not learn that")
	}
	second = CreateWeakly(trace, randomMemory(r, at+2e6), at+2e6)
	if joined := Join(trace, second); joined.Memory == nil || joined.Memory.ID != second.ID {
		t.Errorf("the deletion of an earlier memory removes a later one: %+v", joined)
	}
	genuine := Create(trace, randomMemory(r, at+15e5), at+15e5)
	if joined := Join(genuine, second); joined.Life != genuine.Life || joined.Memory.Content != genuine.Memory.Content {
		t.Errorf("a weak memory replaces another one: %+v", joined)
	}
}

// TestUpdateAfterDeletion deletes a memory while another node updates an older state of it.
func TestUpdateAfterDeletion(t *testing.T) {
	t.Parallel()
	at := start.UnixNano()
	m := randomMemory(rand.New(rand.NewPCG(1, 1)), at)
	older := Create(Item{Key: Key{Namespace: "n", Name: "t"}}, m, at)
	deleted := Delete(Update(older, memory.Patch{Content: new("new")}, at+1), at+2)
	updated := Update(older, memory.Patch{Tags: []string{"new"}}, at+3)
	if got := Join(deleted, updated).Memory; got == nil || got.Content != "new" || got.Tags[0] != "new" {
		t.Errorf("an update that wins over a deletion brings back an older content: %+v", got)
	}
	if got := Join(End(deleted), updated); got.Exists() || got.Details.Removed != nil {
		t.Errorf("an update wins over an acknowledged deletion: %+v", got)
	}
}

// TestUpsertOfOlderState has a node store a title again before it learns of an update.
func TestUpsertOfOlderState(t *testing.T) {
	t.Parallel()
	at := start.UnixNano()
	m := randomMemory(rand.New(rand.NewPCG(1, 1)), at)
	m.Tier, m.Priority = memory.TierMid, 5
	m.ExpiresAt = memory.DefaultLifetimes().Expiry(m.Tier, start)
	older := Create(Item{Key: Key{Namespace: "n", Name: "t"}}, m, at)
	promoted := Update(older, memory.Patch{Tier: new(memory.TierLong), Priority: new(int32(9))}, at+1e6)
	if got := Join(promoted, Create(older, m, at+2e6)).Memory; got.Tier != memory.TierLong || got.ExpiresAt != nil || got.Priority != 9 {
		t.Errorf("the upsert undoes a promotion: %+v", got)
	}
	lowered := Update(promoted, memory.Patch{Priority: new(int32(1))}, at+2e6)
	upserted := Create(lowered, m, at+3e6)
	sameState(t, 0, "the upsert if that knew the other state", upserted, Join(promoted, upserted))
}
