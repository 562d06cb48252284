//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/server/internal/merge"
)

// checkUpdates checks that no rename loses an acknowledged update. The registers cannot show that: to them, a rename deletes one
// title and stores any value under another one. With a majority, the client must also find the update by the id of the memory.
func (c *cluster) checkUpdates() error {
	final := c.final()
	for _, u := range c.requests {
		if u.Verb != Content && u.Verb != Tags || u.outcome != acknowledged {
			continue
		}
		names := c.titlesOf(u)
		isShown := func(title string) bool {
			hasValue := final[title] == u.value || final[title+" tags"] == u.value
			return hasValue && (!c.hasMajority() || c.leadsTo(u.id, title) || c.leadsTo(u.made[len(u.made)-1].ID, title))
		}
		if len(names) > 1 && !slices.ContainsFunc(names, isShown) && !c.mayBeReplaced(u, names) {
			return fmt.Errorf("%v %s was acknowledged, and a rename lost it:\n%s", u.Step, u.value, c.dump())
		}
	}
	return nil
}

// leadsTo reports whether a client finds the memory with a title by an id in the end.
func (c *cluster) leadsTo(id, title string) bool {
	final := &c.nodes[0].disk.image
	return merge.HasIDs(final.items[final.find(merge.Key{Namespace: "n", Name: title})].Item, merge.Item{ID: id})
}

// hasFollowed reports whether a request may have given a register a value under a former title of the memory.
func (c *cluster) hasFollowed(r *request, register, value string) bool {
	title, field, _ := strings.Cut(register, " ")
	isWritten := func(w write) bool {
		name, wrote, _ := strings.Cut(w.register, " ")
		return w.value == value && wrote == field && name != title
	}
	isLater := func(other *request) bool { // a rename only passes values on
		return other.outcome == acknowledged && other.Verb != Rename && other.Verb != finishRename && c.precedes(r, other) &&
			slices.ContainsFunc(other.writes, func(w write) bool { return w.register == register })
	}
	return value != "" && r.mayTakeEffect() && !slices.ContainsFunc(c.requests, isLater) &&
		slices.ContainsFunc(slices.Concat(r.tried, r.writes), isWritten) && slices.Contains(c.titlesOf(r), title)
}

// titlesOf returns the titles that an update changed, and all that renames connect with them.
func (c *cluster) titlesOf(update *request) []string {
	names := update.titles()
	for known := 0; known < len(names); {
		known = len(names)
		for _, r := range c.requests {
			if r.Verb == Rename || r.Verb == finishRename {
				if renamed := r.titles(); overlap(renamed, names) {
					names = slices.Compact(slices.Sorted(slices.Values(append(names, renamed...))))
				}
			}
		}
	}
	return names
}

// titles returns the titles of the memories that a request changed or copied.
func (r *request) titles() (names []string) {
	if r.source != (merge.Key{}) {
		names = append(names, r.source.Name)
	}
	for _, made := range r.made {
		if made.Kind == "" && !slices.Contains(names, made.Name) {
			names = append(names, made.Name)
		}
	}
	return names
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// mayBeReplaced reports whether a request may have deleted the memory of an update, changed the field later, or moved
// another memory to or from one of its titles.
func (c *cluster) mayBeReplaced(update *request, names []string) bool {
	field := merge.Content
	if update.Verb == Tags {
		field = merge.Tags
	}
	updated := update.made[len(update.made)-1]
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		if r == update || !r.mayTakeEffect() && !r.isNew && !c.wasCopied(r) || !overlap(r.titles(), names) || c.precedes(r, update) {
			return false
		}
		switch r.Verb {
		case Create, Content, Tags:
			isLater := func(made change) bool { return made.Changed(field) >= updated.Changed(field) }
			return (r.Verb == Create || r.Verb == update.Verb) && (c.hasMajority() || slices.ContainsFunc(r.made, isLater))
		case Rename, finishRename:
			return r.id != updated.ID
		}
		return true
	})
}

// wasCopied reports whether a rename copied the value of a request. It keeps that value if the request is refused later.
func (c *cluster) wasCopied(refused *request) bool {
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		return (r.Verb == Rename || r.Verb == finishRename) && r.mayTakeEffect() &&
			slices.ContainsFunc(slices.Concat(r.tried, r.writes), func(w write) bool { return w.value == refused.value })
	})
}

func runRenames(t *testing.T, c Config, history string) *cluster {
	t.Helper()
	steps, err := ParseHistory(history)
	if err != nil {
		t.Fatal(err)
	}
	c.KeepDeleted = time.Hour
	s := newCluster(c, nil)
	if err := s.run(steps, tracer{}); err != nil {
		t.Fatalf("seed %d: %v", c.Seed, err)
	}
	return s
}

// TestUpdateFollowsRename splits a cluster in two parts that both acknowledge writes. Node 0 is in one and node 2 in the other.
func TestUpdateFollowsRename(t *testing.T) {
	t.Parallel()
	const halves = "2 deafen 0\n2 deafen 1\n3 deafen 0\n3 deafen 1\n0 deafen 2\n0 deafen 3\n1 deafen 2\n1 deafen 3\n"
	for name, test := range map[string]struct{ steps, title string }{
		"update first":        {"2 content a\n0 rename a", "b"},
		"rename first":        {"0 rename a\n2 content a", "b"},
		"several updates":     {"2 content a\n0 content a\n0 tags a\n2 content a\n0 rename a", "b"},
		"update of both":      {"2 content a\n2 tags a\n0 rename a\n0 content b", "b"},
		"renamed twice":       {"2 content a\n0 rename a\n0 rename b", "c"},
		"renamed back":        {"2 content a\n0 rename a\n0 rename b\n0 rename c\n0 rename d", "a"},
		"old title in use":    {"2 content a\n0 rename a\n0 create a\n0 tags b", "b"},
		"new title was used":  {"2 content a\n0 create b\n0 delete b\n0 rename a", "b"},
		"renames to one":      {"2 content a\n2 rename a\n0 rename a", "b"},
		"renames to two":      {"2 content a\n2 rename a\n0 rename a\n0 rename b", "c"},
		"update of the loser": {"2 rename a\n0 rename a\n0 rename b\n2 content a", "c"},
	} {
		for _, writes := range []int{1, 2} {
			if writes > 1 && (name == "renamed back" || name == "new title was used") {
				continue // see "Known limits" in server/docs/replication.md
			}
			t.Run(fmt.Sprintf("%s, %d of 4", name, writes), func(t *testing.T) {
				t.Parallel()
				for i := range uint64(20) { // odd seeds write nothing after the history
					c := runRenames(t, Config{Seed: 2*i + 1, Nodes: 4, Writes: writes}, "0 create a\n0 sleep 20\n"+halves+test.steps)
					wantLatestValues(t, c, test.title)
				}
			})
		}
	}
}

// wantLatestValues checks that the first memory of a history has a title and the values of its last updates, and has no duplicate.
func wantLatestValues(t *testing.T, c *cluster, title string) {
	t.Helper()
	first := c.requests[0]
	want := map[Verb]string{Content: first.value, Tags: first.value}
	for _, r := range c.requests {
		if r.outcome != acknowledged {
			t.Fatalf("seed %d: %v is %v:\n%s", c.Seed, r.Step, r.outcome, c.dump())
		}
		want[r.Verb] = r.value
	}
	var got []string
	for _, i := range c.nodes[0].disk.image.items {
		if m := i.Memory; m != nil && m.CreatedAt == first.made[0].Memory.CreatedAt {
			got = append(got, m.ID, m.Title, m.Content, m.Tags[0])
		}
	}
	if want := []string{first.id, title, want[Content], want[Tags]}; !slices.Equal(got, want) {
		t.Fatalf("seed %d: got %v, want %v:\n%s", c.Seed, got, want, c.dump())
	}
}

// TestRenameLearnsOfUpdate has a majority acknowledge an update that the renaming node has not got yet.
func TestRenameLearnsOfUpdate(t *testing.T) {
	t.Parallel()
	for i := range uint64(50) {
		c := runRenames(t, Config{Seed: 2*i + 1, Nodes: 3, Writes: 2}, "0 create a\n0 sleep 20\n0 deafen 1\n1 content a\n0 rename a")
		wantLatestValues(t, c, "b")
	}
}

// TestCrashDuringRename has the renaming node crash before it can run the second step again.
func TestCrashDuringRename(t *testing.T) {
	t.Parallel()
	for i := range uint64(200) {
		history := fmt.Sprintf("@5ms 0 create a\n@20ms 0 deafen 1\n@21ms 1 content a\n@22ms 0 rename a\n@%dus 0 crash 10", 22_000+10*i)
		runRenames(t, Config{Seed: i, Nodes: 3, Writes: 2}, history)
	}
}

// TestUpdateBetweenStepsOfRename has a majority acknowledge an update that the renaming node never learns of. The update is older than
// the rename, falls between its steps, or is later than both.
func TestUpdateBetweenStepsOfRename(t *testing.T) {
	t.Parallel()
	const faults = "@5ms 0 create a\n@20ms 0 deafen 1\n@20ms 1 deafen 0\n@20ms 2 slow 3\n"
	for _, updated := range []int{21_900, 22_500, 26_000} {
		for i := range uint64(300) {
			requests := []string{"@22000us 0 rename a", fmt.Sprintf("@%dus 1 content a", updated), fmt.Sprintf("@%dus 0 crash 10", 25_000+15*i)}
			slices.Sort(requests) // by time
			runRenames(t, Config{Seed: i, Nodes: 3, Writes: 2}, faults+strings.Join(requests, "\n"))
		}
	}
}

func TestCheckerRejectsUpdateLostByRename(t *testing.T) {
	t.Parallel()
	c := runRenames(t, Config{Seed: 1, Nodes: 3, Writes: 1}, "0 create a\n0 sleep 20\n1 isolate\n0 rename a\n1 content a")
	final := &c.nodes[0].disk.image
	final.items[final.find(keyOf(1))].Item = c.requests[1].made[1].Item // as the rename stored it
	if final.items[final.find(keyOf(1))].Memory == nil || c.check() != nil {
		t.Fatalf("the registers do not explain the renamed memory:\n%s", c.dump())
	}
	if c.checkUpdates() == nil {
		t.Errorf("the checker accepts the loss:\n%s", c.dump())
	}
}
