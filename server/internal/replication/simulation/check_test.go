//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/server/internal/merge"
)

// check compares the final state with the outcomes of all requests. Every register must have a value that some order of
// the requests explains: one that acknowledged requests took effect in, between their start and their end, and any of the
// unknown ones after their start.
func (c *cluster) check() error {
	final := c.final()
	registers := map[string]bool{}
	for _, r := range c.requests {
		for _, w := range r.writes {
			registers[w.register] = true
		}
	}
	for _, register := range slices.Sorted(maps.Keys(registers)) {
		if !c.isExplained(register, final[register]) {
			return fmt.Errorf("%s is %q, which no order of the requests explains:\n%s", register, final[register], c.dump())
		}
	}
	return nil
}

// final returns the values of all registers.
func (c *cluster) final() map[string]string {
	values := map[string]string{}
	for _, i := range c.nodes[0].disk.image.items {
		switch {
		case i.Memory != nil:
			values[i.Name], values[i.Name+" tags"] = i.Memory.Content, i.Memory.Tags[0]
		case i.Record != nil && !i.Record.Deleted:
			values["archive "+i.Name] = strings.Trim(string(i.Record.Value), `"`)
		}
	}
	return values
}

// isExplained reports whether a register may have a value in the end.
func (c *cluster) isExplained(register, value string) bool {
	possible := value == "" && !c.isReplaced(register, nil)
	for _, r := range c.requests {
		possible = possible || c.hasFollowed(r, register, value)
		if value == "" && c.hasMoved(register, r) {
			possible = possible || !c.isReplaced(register, r)
		}
		writes := slices.Concat(r.tried, r.writes) // each try may have had an effect
		for _, w := range writes {
			if w.register != register || w.value != value || value == "" && c.overlooked(r, register) {
				continue
			}
			if r.mayTakeEffect() {
				possible = possible || !c.isReplaced(register, r)
			}
			if r.outcome == refused && value != "" && (r.isNew || c.isContinued(r)) { // it stays unless it hides another memory
				possible = possible || c.isExplained(register, "")
			}
		}
	}
	return possible
}

func (r *request) mayTakeEffect() bool {
	return r.outcome == acknowledged || r.outcome == unknown || r.isRefusalLost
}

// isContinued reports whether a client updated a part of what a refused request had stored, before its node knew of the refusal. The memory
// must stay for that update.
func (c *cluster) isContinued(refused *request) bool {
	wasShown := func(made change) bool {
		return slices.ContainsFunc(refused.made, func(r change) bool { return r.Key == made.Key && r.Life == made.Life })
	}
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		overlaps := r.start < refused.end && refused.start < r.end && refused.changes(keyOf(r.Argument))
		return (r.Verb == Content || r.Verb == Tags) && r.mayTakeEffect() && (overlaps || slices.ContainsFunc(r.made, wasShown))
	})
}

// overlooked reports whether a deletion that was not acknowledged did not know of an acknowledged change. It must not destroy that.
func (c *cluster) overlooked(deletion *request, register string) bool {
	if deletion.outcome == acknowledged || c.isFinal(deletion) || len(deletion.removed) == 0 || strings.HasPrefix(register, "archive ") {
		return false
	}
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		return r.outcome == acknowledged && !c.hasLost(r, deletion) && slices.ContainsFunc(r.writes, func(w write) bool {
			return w.register == register && w.value != "" && !c.isReplaced(register, r) && !slices.ContainsFunc(deletion.removed, func(known write) bool {
				return known.register == register && (known.value == w.value || slices.ContainsFunc(c.writers(register, known.value), func(writer *request) bool {
					return !c.precedes(writer, r)
				}))
			})
		})
	})
}

// isFinal reports whether a deletion was acknowledged by enough nodes, but its client got no answer in time.
func (c *cluster) isFinal(deletion *request) bool {
	return slices.ContainsFunc(c.nodes[0].disk.image.items, func(i change) bool {
		return i.Details != nil && slices.Contains(deletion.times, i.Details.Ended)
	})
}

// hasMoved reports whether a request may have moved a memory away that another one had moved to a title: a memory has only one
// title. The node of the request may not have known that.
func (c *cluster) hasMoved(title string, r *request) bool {
	return (r.Verb == finishRename || r.Verb == Rename && c.Writes == 1 || r.Verb == finishRestore) && r.outcome != failed && slices.ContainsFunc(c.requests, func(other *request) bool {
		return other != r && other.id == r.id && slices.ContainsFunc(slices.Concat(other.tried, other.writes), func(w write) bool {
			return w.value != "" && w.register == title
		})
	})
}

// isReplaced reports whether an acknowledged request certainly wrote to a register after another request, or at all.
func (c *cluster) isReplaced(register string, by *request) bool {
	if by != nil && by.outcome != acknowledged && strings.HasPrefix(register, "archive ") {
		return false // a late copy in the archive destroys nothing
	}
	return slices.ContainsFunc(c.requests, func(later *request) bool {
		return later.outcome == acknowledged && (by == nil || later != by && c.precedes(by, later)) &&
			slices.ContainsFunc(later.writes, func(w write) bool {
				// The archive keeps the latest content of an id, not the one that was archived last.
				return w.register == register && (by == nil || w.value == "" || !strings.HasPrefix(register, "archive "))
			})
	})
}

// precedes reports whether a request ended before another one started, and a majority guaranteed that the second one knew
// the effect of the first. A node whose disk lost changes does not know them for a while. Its acknowledgement of them may
// still be on its way at that time, so what counts is when the first request last wrote.
func (c *cluster) precedes(a, b *request) bool {
	end, start := a.end, b.start
	if a.outcome != acknowledged {
		end += a.clockError
		if b.Verb == finishRename { // a late write loses against requests that clients have started after it, and both steps are one
			start = b.firstPart.start
		}
	}
	if end >= start || !c.hasMajority() {
		return false
	}
	return !c.hasLost(a, b)
}

// hasLost reports whether a disk lost data between the last write of one request and the end of another one. An update
// must know all acknowledged changes even then, if the nodes can notice the loss.
func (c *cluster) hasLost(a, b *request) bool {
	losses := c.losses
	if b.Verb == Content || b.Verb == Tags {
		losses = c.unnoticed
	}
	return slices.ContainsFunc(losses, func(loss int64) bool { return a.attempted < loss && loss < b.end })
}

const clockError = 20 * time.Millisecond

// changes reports whether a request wrote to an item.
func (r *request) changes(key merge.Key) bool {
	return slices.ContainsFunc(slices.Concat(r.tried, r.writes), func(w write) bool {
		return w.register == key.Name || w.register == key.Name+" tags" || w.register == "archive "+key.Name
	})
}

func (c *cluster) dump() string {
	var out strings.Builder
	for _, r := range c.requests {
		fmt.Fprintf(&out, "%8.3f to %8.3f ms: %v %s: %v %v\n", ms(r.start), ms(min(r.end, c.now)), r.Step, r.value, r.outcome, r.writes)
	}
	for _, n := range c.nodes {
		fmt.Fprintf(&out, "node %d:", n.index)
		items := slices.Clone(n.disk.image.items)
		slices.SortFunc(items, func(a, b change) int { return merge.Compare(a.Key, b.Key) })
		for _, i := range items {
			fmt.Fprint(&out, " ", describe(i.Item))
		}
		fmt.Fprintf(&out, " quarantined %d\n", len(n.disk.image.quarantine))
		if n.core != nil {
			fmt.Fprintf(&out, "  %+v\n", n.core.Status(n.time()))
		}
	}
	return out.String()
}

func describe(i merge.Item) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s=", i.Name)
	if i.Memory != nil {
		fmt.Fprintf(&out, "%s/%s/%s", i.Memory.Content, i.Memory.Tags[0], i.ID)
	}
	fmt.Fprintf(&out, "@%.3f", ms(i.Life-epochStart))
	if d := i.Details; d != nil {
		for f, changed := range d.Changed {
			if changed != 0 {
				fmt.Fprintf(&out, ",%d:%.3f", f, ms(changed-epochStart))
			}
		}
		for _, at := range d.Withdrawn {
			fmt.Fprintf(&out, ",not %.3f", ms(at-epochStart))
		}
		fmt.Fprintf(&out, ",replaces:%.3f,deleted:%.3f,ended:%.3f%v", ms(d.Replaces-epochStart), ms(d.Deleted-epochStart), ms(d.Ended-epochStart), d.Aliases)
	}
	return out.String()
}

func ms(nanoseconds int64) float64 { return float64(nanoseconds) / 1e6 }
