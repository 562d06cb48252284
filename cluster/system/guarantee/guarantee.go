// Package guarantee defines the words in which descriptions and --guarantees state the promises of a system.
package guarantee

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// Rejoins is the promise that a node returns with an empty or older disk. It selects faults, and no checker needs it.
const Rejoins = string(system.RejoinsAfterDataLoss)

// word is a guarantee that is true or false.
type word struct {
	name, opposite string
	field          *bool
}

func words(g *history.Guarantees) []word {
	return []word{
		{"durable", "", &g.Durable},
		{"survives-stop", "", &g.SurvivesStop},
		{"converges", "", &g.Convergent},
		{"catches-up", "", &g.CatchesUp},
		{"merges-fields", "", &g.MergesFields},
		{"bounded", "", &g.Bounded},
		{"read-your-writes", "", &g.ReadYourWrites},
		{"linearizable", "", &g.Linearizable},
		{"at-least-once", "", &g.AtLeastOnce},
		{"exactly-once", "", &g.ExactlyOnce},
		{"ordered", "", &g.Ordered},
		{"detects-corruption", "", &g.DetectsCorruption},
		{"unsynced", "synced", &g.Unsynced},
		{"manual-failover", "failover", &g.ManualFailover},
		{"stale-reads", "", &g.StaleReads},
		{"restart-after-disk-error", "", &g.RestartAfterDiskError},
		{Rejoins, "", &g.RejoinsAfterDataLoss},
	}
}

// Words returns the keys that are true or false.
func Words() (names []string) {
	for _, w := range words(&history.Guarantees{}) {
		if names = append(names, w.name); w.opposite != "" {
			names = append(names, w.opposite)
		}
	}
	return names
}

// Choices returns the keys that have other values.
func Choices() []string { return []string{"consistency", "delivery", "isolation"} }

// Of returns the words for guarantees.
func Of(g history.Guarantees) []string {
	names := []string{}
	for _, w := range words(&g) {
		if *w.field {
			names = append(names, w.name)
		}
	}
	return names
}

// Flag returns the value of --guarantees that selects exactly these guarantees.
func Flag(g history.Guarantees) string {
	switch g {
	case history.Guarantees{ManualFailover: true}:
		return "none"
	case history.Guarantees{}:
		return "failover"
	}
	return strings.Join(Of(g), ",")
}

// Normalize returns a key with hyphens in place of underscores.
func Normalize(key string) string { return strings.ReplaceAll(key, "_", "-") }

// Statement holds the guarantees that a user has stated.
type Statement struct {
	Isolation history.Isolation
	claims    map[string]claim // by the name of the word
}

type claim struct {
	value  bool
	source string // as the user wrote it
}

// Set adds one of Words or Choices. It returns an error if the value is invalid or contradicts an earlier one.
func (s *Statement) Set(key, value string) error {
	source := key + ": " + value
	switch key = Normalize(key); key {
	case "isolation":
		level, err := history.ParseIsolation(value)
		if err == nil && s.Isolation != "" && s.Isolation != level {
			return contradiction(source, "isolation: "+string(s.Isolation))
		}
		s.Isolation = level
		return err
	case "consistency":
		if value != "linearizable" && value != "eventual" {
			return fmt.Errorf("%q must be linearizable or eventual", value)
		}
		return s.add("linearizable", claim{value == "linearizable", source})
	case "delivery":
		switch value {
		case "at-least-once", "exactly-once":
			return s.add(value, claim{true, source})
		case "best-effort":
			return s.add("at-least-once", claim{false, source})
		}
		return fmt.Errorf("%q must be at-least-once, exactly-once or best-effort", value)
	}
	all := words(&history.Guarantees{})
	i := slices.IndexFunc(all, func(w word) bool { return key == w.name || key == w.opposite })
	switch {
	case i < 0 || key == "":
		return fmt.Errorf("%q must be one of %s; none disables all", key, strings.Join(Words(), ", "))
	case value != "true" && value != "false":
		return fmt.Errorf("%s: %q must be true or false", key, value)
	}
	return s.add(all[i].name, claim{(value == "true") == (key == all[i].name), source})
}

func (s *Statement) add(name string, c claim) error {
	if earlier, ok := s.claims[name]; ok && earlier.value != c.value {
		return contradiction(c.source, earlier.source)
	}
	if s.claims == nil {
		s.claims = map[string]claim{}
	}
	if s.claims[name] = c; name == "at-least-once" && !c.value {
		return s.add("exactly-once", c)
	}
	return nil
}

func contradiction(a, b string) error {
	return fmt.Errorf("%q contradicts %q: remove one of them", a, b)
}

// Get returns the value of a word, and whether it was stated.
func (s *Statement) Get(name string) (value, isStated bool) {
	c, ok := s.claims[name]
	return c.value, ok
}

// Apply returns the defaults with the stated values.
func (s *Statement) Apply(defaults history.Guarantees) history.Guarantees {
	for _, w := range words(&defaults) {
		if value, isStated := s.Get(w.name); isStated {
			*w.field = value
		}
	}
	return defaults
}

// Parse reads the elements of --guarantees. Each is a word or KEY=VALUE.
func Parse(elements []string) (*Statement, error) {
	s := &Statement{}
	if slices.Equal(elements, []string{"none"}) {
		elements = []string{"manual-failover"}
	}
	for _, element := range elements {
		key, value, hasValue := strings.Cut(strings.TrimSpace(element), "=")
		switch {
		case key == "copies":
			return s, fmt.Errorf("%q: give the number of copies with --quorum", element)
		case !hasValue && slices.Contains(Choices(), key):
			return s, fmt.Errorf("%s needs a value: write %[1]s=VALUE", key)
		case !hasValue:
			value = "true"
		}
		if err := s.Set(key, value); err != nil {
			return s, err
		}
	}
	return s, nil
}
