package rows

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// leastKey is the length from which a value also counts inside a longer one.
const leastKey = 8

// Marked returns the change of a call, given the strings and the numbers that it has sent. A test draws its own keys, which become marks.
// It may also draw an amount, so the moves of each number are counted, unless the call has set that.
func (c Change) Marked(values, numbers []string) Change {
	c.New = maps.Clone(c.New)
	for name, cell := range c.New {
		for _, value := range values {
			if !cell.isTime && (cell.raw == value || len(value) >= leastKey) {
				cell.text = strings.ReplaceAll(cell.text, value, keyMark)
			}
		}
		c.New[name] = cell
	}
	c.Moves = map[string]int{}
	for _, name := range c.updated() {
		isSet := slices.Contains(numbers, c.New[name].raw) && c.Old[name].amount != 0
		if !isSet && !c.New[name].isTime && !strings.HasSuffix(strings.ToLower(name), "id") {
			c.Moves[name] = cmp.Compare(c.delta(name), 0)
		}
	}
	return c
}

// Numbers returns the whole numbers that the change has stored, also inside a text. An amount that it has only moved is none of them.
func (c Change) Numbers() (all []string) {
	for _, name := range c.references() {
		all = append(all, digits.FindAllString(c.New[name].text, -1)...)
	}
	return all
}

// references returns the written columns that may have the id of a row.
func (c Change) references() []string {
	return slices.DeleteFunc(c.written(), func(name string) bool {
		return c.New[name].isTime || c.Old[name].raw != "" && !strings.HasSuffix(strings.ToLower(name), "id")
	})
}

// Renumbered returns the change as it would be if some ids were different.
//
// Suppose that each run of a suite has new data, so that its order always has the id 1, and its invoice the number INV-1. Those look like
// constants, until a rollback uses up an id. A baseline that also has the renumbered run masks them.
func (c Change) Renumbered(ids []string) Change {
	names := c.references()
	c.New = maps.Clone(c.New)
	for _, name := range names {
		cell := c.New[name]
		text := digits.ReplaceAllStringFunc(cell.text, func(number string) string {
			if slices.Contains(ids, number) {
				return "9" + number
			}
			return number
		})
		if text != cell.text {
			cell.text = text
			cell.amount++
			c.New[name] = cell
		}
	}
	return c
}

// GobEncode lets the recording of a suite travel to its next cluster.
func (c Cell) GobEncode() ([]byte, error) {
	return json.Marshal([]any{c.raw, c.text, c.amount, c.hasAmount, c.isTime})
}

// GobDecode is the reverse of GobEncode.
func (c *Cell) GobDecode(data []byte) error {
	return json.Unmarshal(data, &[]any{&c.raw, &c.text, &c.amount, &c.hasAmount, &c.isTime})
}
