//go:build integration

package contract

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"chaosctl/test/support/needs"
)

// titleState has the possible contents of a title that one writer changes. Empty content means no memory.
type titleState struct {
	title        string
	id           string
	acknowledged string
	attempted    *string // of a write with unknown outcome
}

// TestServerKillUnderLoad kills a server at random times during creates, updates, deletions and bulk writes. After a
// restart, it must have every acknowledged write, and nothing that was never sent. CHAOSCTL_KILLS sets the number
// of kills.
func TestServerKillUnderLoad(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	n := newNode(t)
	seed := rand.Uint64()
	t.Logf("seed %#x", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	const writers, titlesPerWriter = 6, 4
	kills := countFromEnv(t, "CHAOSCTL_KILLS", 200)
	states := make([][]*titleState, writers)
	for w := range states {
		for k := range titlesPerWriter {
			states[w] = append(states[w], &titleState{title: fmt.Sprintf("w%d-k%d", w, k)})
		}
	}
	acknowledged := 0
	for round := range kills {
		n.start(t)
		verifyTitles(t, n, states, round)
		ctx, cancel := context.WithCancel(t.Context())
		counts := make([]int, writers)
		var load sync.WaitGroup
		for w := range writers {
			writerRandom := rand.New(rand.NewPCG(seed, uint64(round*writers+w)))
			load.Go(func() { counts[w] = writeRandomly(ctx, n, states[w], writerRandom, round) })
		}
		<-time.After(time.Duration(2+random.IntN(60)) * time.Millisecond)
		n.kill()
		cancel()
		load.Wait()
		for _, count := range counts {
			acknowledged += count
		}
	}
	n.start(t)
	verifyTitles(t, n, states, -1)
	t.Logf("%d acknowledged writes and %d kills", acknowledged, kills)
	if acknowledged < kills {
		t.Errorf("only %d acknowledged writes for %d kills", acknowledged, kills)
	}
}

// writeRandomly writes until a request fails and returns the number of acknowledged writes.
func writeRandomly(ctx context.Context, n *node, states []*titleState, random *rand.Rand, round int) (acknowledged int) {
	for i := 0; ; i++ {
		s := states[random.IntN(len(states))]
		content := fmt.Sprintf("r%d-i%d", round, i)
		row := map[string]any{"title": s.title, "content": content, "namespace": "kill", "source": "chaos", "tier": "long"}
		method, path, body := http.MethodPost, "/api/v1/memories", any(row)
		switch choice := random.IntN(10); {
		case s.acknowledged == "" || choice < 3:
		case choice < 5:
			method, path, body = http.MethodPut, path+"/"+s.id, map[string]any{"content": content}
		case choice < 7:
			method, path, body, content = http.MethodDelete, path+"/"+s.id, nil, ""
		default:
			path, body = path+"/bulk", []any{row}
		}
		text, err := json.Marshal(body)
		if err != nil {
			return acknowledged
		}
		s.attempted = &content
		r, err := n.do(ctx, method, path, text, nil)
		if err != nil || r.status/100 != 2 {
			return acknowledged
		}
		s.acknowledged, s.attempted = content, nil
		acknowledged++
		var created struct{ ID string }
		if json.Unmarshal(r.body, &created) == nil && created.ID != "" {
			s.id = created.ID
		}
	}
}

// verifyTitles compares the stored memories with the possible contents and updates these.
func verifyTitles(t *testing.T, n *node, states [][]*titleState, round int) {
	t.Helper()
	page := n.get(t, "/api/v1/memories?namespace=kill&limit=200").object(t)
	stored := map[string]map[string]any{}
	for _, row := range rowsOf(page) {
		m := row.(map[string]any)
		title := m["title"].(string)
		if stored[title] != nil {
			t.Fatalf("round %d: %s is stored twice", round, title)
		}
		stored[title] = m
	}
	for _, writerStates := range states {
		for _, s := range writerStates {
			got, _ := stored[s.title]["content"].(string)
			if got != s.acknowledged && (s.attempted == nil || got != *s.attempted) {
				t.Fatalf("round %d: %s is %q, want the acknowledged %q or the attempted %v", round, s.title, got, s.acknowledged, s.attempted)
			}
			s.acknowledged, s.attempted = got, nil
			if s.id, _ = stored[s.title]["id"].(string); got == "" {
				s.id = ""
			}
			delete(stored, s.title)
		}
	}
	if len(stored) > 0 {
		t.Fatalf("round %d: %d memories that no client wrote: %v", round, len(stored), stored)
	}
	if h := n.get(t, "/api/v1/health"); h.status != http.StatusOK {
		t.Fatalf("round %d: health is %d %s", round, h.status, h.body)
	}
}
