package workload

import (
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/runner/load"
)

// planMixed plans clients that share their rows and move between nodes. Some rows are hot: all clients change,
// delete and create them again. The others are created once.
func planMixed(p *planner) []step {
	steps := make([]step, p.Writes)
	var created []string // keys of rows that are created once
	for i := range steps {
		s := p.row(p.uniqueKey(i), false)
		target := p.hotKey()
		isHot := len(created) == 0 || p.Rand.IntN(2) == 0
		if !isHot {
			target = created[p.Rand.IntN(len(created))]
		}
		switch percent := p.Rand.IntN(100); {
		case percent < 20:
			created = append(created, s.key)
		case percent < 25: // replaces the row, if there is one
			s = p.row(p.hotKey(), true)
		default:
			if isHot {
				s = p.row(target, true)
			}
			s.target = target
			s.action = p.change(percent)
			if s.action == update {
				s.update = p.update(s)
			}
		}
		if s.route = load.OwnNode; p.Rand.IntN(20) == 0 {
			s.route = load.NextNode
		}
		steps[i] = s
	}
	return steps
}

// change selects the action on a row, given a percentage from 25.
func (p *planner) change(percent int) action {
	hasFields := len(p.Fields) > 0
	switch {
	case percent < 33:
		return remove
	case percent == 99 && !p.Sharded && (hasFields || !p.CanRead): // a full read shows one node, a read of one row may show the cluster
		return readAll
	case hasFields && percent < 70:
		return update
	case p.CanSwap && percent < 45:
		return swap
	case !p.CanRead || percent < 70:
		return create
	}
	return readRow
}

// row plans the creation of a row. If there may be one with this key, the new fields replace the old ones.
func (p *planner) row(key string, replaces bool) step {
	s := p.write(key)
	s.value += p.padding()
	if len(p.Fields) == 0 {
		return s
	}
	s.fields = map[string]string{}
	for _, f := range p.Fields {
		if replaces {
			s.fields[f.Name] = f.Replace(p.Rand)
		} else {
			s.fields[f.Name] = f.Create(p.Rand)
		}
	}
	return s
}

func (p *planner) update(s step) cluster.Update {
	mutable := slices.DeleteFunc(slices.Clone(p.Fields), func(f cluster.Field) bool { return f.Update == nil })
	if i := p.Rand.IntN(len(mutable) + 1); i < len(mutable) {
		return cluster.Update{Field: mutable[i].Name, Value: mutable[i].Update(p.Rand)}
	}
	return cluster.Update{Field: cluster.ValueField, Value: p.write(s.target).value + p.padding()}
}

// maxValue is the size of the largest values, in bytes.
const maxValue = 64 << 10

// padding makes one of 50 values large, so that pages and buffers of a system get full, and one of 10 hard to encode.
func (p *planner) padding() string {
	const special = " \"quoted\" \\ <b>&amp;</b> äöü 漢字 🙂\n\t"
	switch n := p.Rand.IntN(50); {
	case n == 0:
		size := p.Rand.IntN(maxValue - 1<<10)
		return strings.Repeat(" 0123456789abcde", size/16)
	case n <= 5:
		return special + "."
	}
	return ""
}
