package service_test

import (
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// secondStepRefuser refuses the second step of a rename, after it has called a function.
type secondStepRefuser struct {
	fakeReplication
	before func()
}

func (r *secondStepRefuser) Wait(number uint64) replication.Decision {
	if r.awaited == 1 {
		r.before()
		r.status = replication.Refused
	}
	return r.fakeReplication.Wait(number)
}

func TestRefusedRenameKeepsUpdatedCopy(t *testing.T) {
	t.Parallel()
	for _, isUpdated := range []bool{false, true} {
		r := &secondStepRefuser{}
		s, st := newService(t, r)
		original := storeMemory(t, st, "id", nil)
		withdraw := func(tx replication.Tx) error {
			moved, err := merge.Find(tx, original.ID)
			if err != nil {
				return err
			}
			copied := merge.SetID(moved, moved.Details.FormerIDs[0], 0)
			if isUpdated {
				copied = merge.Update(copied, memory.Patch{Content: new("acknowledged")}, time.Now().UnixNano())
			}
			return tx.Put(copied)
		}
		r.before = func() {
			if err := st.Update(withdraw); err != nil {
				t.Error(err)
			}
		}
		if result, err := s.Update(t.Context(), original.ID, memory.Patch{Title: new("new")}, ""); err != nil || result.QuorumMet() {
			t.Fatalf("%+v, %v", result, err)
		}
		if _, err := s.ByTitle(t.Context(), "new", original.Namespace); (err == nil) != isUpdated {
			t.Errorf("the copy is updated: %v, and reading it gives %v", isUpdated, err)
		}
	}
}

// TestRenameSetsFence checks that an update which has passed the fence is later than the fields of the renamed memory.
func TestRenameSetsFence(t *testing.T) {
	t.Parallel()
	s, st := newService(t, &fakeReplication{})
	m := storeMemory(t, st, "id", nil)
	if _, err := s.Update(t.Context(), m.ID, memory.Patch{Title: new("new")}, ""); err != nil {
		t.Fatal(err)
	}
	var former, moved merge.Item
	err := st.Update(func(tx replication.Tx) (err error) {
		if former, err = tx.Get(merge.Key{Namespace: m.Namespace, Name: m.Title}); err == nil {
			moved, err = merge.Find(tx, m.ID)
		}
		return err
	})
	if fence, changed := former.Changed(merge.Tier), moved.Changed(merge.Content); err != nil || changed <= former.Life || changed > fence {
		t.Errorf("the content has the time %d, want one after %d and up to %d: %v", changed, former.Life, fence, err)
	}
}
