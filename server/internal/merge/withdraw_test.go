package merge

import (
	"math/rand/v2"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
)

func second(n int) int64 { return start.Add(time.Duration(n) * time.Second).UnixNano() }

func shortMemory() Item {
	m := randomMemory(rand.New(rand.NewPCG(1, 1)), second(0))
	m.Tier, m.ExpiresAt = memory.TierShort, memory.DefaultLifetimes().Expiry(memory.TierShort, start)
	return Create(Item{Key: Key{Namespace: "n", Name: "t"}}, m, second(0))
}

// TestWithdrawalKeepsOtherFields refuses each kind of update, after another client has made each other kind on top of it.
func TestWithdrawalKeepsOtherFields(t *testing.T) {
	t.Parallel()
	for _, tier := range []memory.Tier{memory.TierMid, memory.TierLong} {
		patches := map[string]memory.Patch{
			"content": {Content: new("new")}, "tags": {Tags: []string{"new"}}, "priority": {Priority: new(int32(10))},
			"confidence": {Confidence: new(0.5)}, "metadata": {Metadata: []byte(`{"new":1}`)}, "tier " + string(tier): {Tier: &tier},
		}
		before := shortMemory()
		for name, patch := range patches {
			refused := Update(before, patch, second(1))
			withdrawal := Withdraw(before, refused, Times(before, refused))
			if got := Join(refused, withdrawal); !memory.Equal(*got.Memory, *before.Memory) {
				t.Errorf("refused %s: got %+v, want %+v", name, got.Memory, before.Memory)
			}
			for laterName, later := range patches {
				got, want := Join(Update(refused, later, second(2)), withdrawal), Update(before, later, second(2))
				if !memory.Equal(*got.Memory, *want.Memory) {
					t.Errorf("refused %s, then %s: got %+v, want %+v", name, laterName, got.Memory, want.Memory)
				}
			}
		}
	}
}

func TestWithdrawalKeepsEqualChangeOfRecord(t *testing.T) {
	t.Parallel()
	unused := Item{Key: Key{Kind: memory.KindArchived, Name: "id"}}
	archived := Archive(unused, shortMemory(), memory.Record{Kind: unused.Kind, Key: unused.Name, Value: []byte("{}")})
	for name, change := range map[string][2]Item{"archive": {unused, archived}, "purge": {archived, Delete(archived, 0)}} {
		before, after := change[0], change[1]
		refused, acknowledged := Stamp(before, after, 2), Stamp(before, after, 1)
		withdrawn := Join(refused, Withdraw(before, refused, Times(before, refused)))
		if withdrawn.Exists() != before.Exists() {
			t.Errorf("%s: the refused request has an effect", name)
		}
		if Join(withdrawn, acknowledged).Exists() != after.Exists() {
			t.Errorf("%s: the acknowledged request has no effect", name)
		}
	}
}

// TestWithdrawalKeepsConcurrentRestoration has two nodes restore one memory in the same microsecond. One of the requests is refused.
func TestWithdrawalKeepsConcurrentRestoration(t *testing.T) {
	t.Parallel()
	original := shortMemory()
	deleted := End(Delete(original, second(10)))
	archived := Archive(Item{}, original, memory.Record{Kind: memory.KindArchived, Key: original.ID, Value: []byte("{}")})
	for name, at := range map[string]int64{
		"clocks are behind": second(5), "right after the deletion": second(10) + 5e6, "much later": second(100),
	} {
		refused, acknowledged := Restore(deleted, archived, *original.Memory, at), Restore(deleted, archived, *original.Memory, at+2)
		if got := Join(acknowledged, Withdraw(deleted, refused, Times(deleted, refused))); !got.Exists() {
			t.Errorf("%s: the acknowledged restoration is gone: %+v", name, got.Details)
		}
	}
}
