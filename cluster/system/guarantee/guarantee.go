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
	meaning        string
}

func words(g *history.Guarantees) []word {
	return []word{
		{"durable", "", &g.Durable, "an acknowledged write is on the disks of a quorum"},
		{"survives-stop", "", &g.SurvivesStop, "without durable: a crash may lose acknowledged changes, but a clean stop loses none"},
		{"converges", "", &g.Convergent, "connected nodes end up with equal contents"},
		{"catches-up", "", &g.CatchesUp, "a node that was away gets the changes that it missed"},
		{"merges-fields", "", &g.MergesFields, "concurrent updates of different fields of a row both survive"},
		{"bounded", "", &g.Bounded, "memory, files and disk space do not grow much faster than the data"},
		{"read-your-writes", "", &g.ReadYourWrites, "a client finds its own writes on every node"},
		{"linearizable", "", &g.Linearizable, "each key behaves as one register"},
		{"at-least-once", "", &g.AtLeastOnce, "a queue delivers each acknowledged message until a consumer acknowledges it"},
		{"exactly-once", "", &g.ExactlyOnce, "as at-least-once, and never after the consumer has acknowledged it"},
		{"ordered", "", &g.Ordered, "a queue first delivers the messages of each producer in their order"},
		{"detects-corruption", "", &g.DetectsCorruption, "a node with damaged files never serves wrong data"},
		{"unsynced", "synced", &g.Unsynced, "a power cut may remove an acknowledged write"},
		{"manual-failover", "failover", &g.ManualFailover, "no other node takes over from a killed primary"},
		{"stale-reads", "", &g.StaleReads, "a node may serve a read before it has a write that it acknowledged"},
		{"restart-after-disk-error", "", &g.RestartAfterDiskError, "after an error of its disk, a node may refuse requests until it is restarted"},
		{Rejoins, "", &g.RejoinsAfterDataLoss, "a node with an empty or older disk returns without an operator"},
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

// Meaning explains one of Words.
func Meaning(name string) string {
	for _, w := range words(&history.Guarantees{}) {
		switch name {
		case w.name:
			return w.meaning
		case w.opposite:
			return "the opposite of " + w.name
		}
	}
	return ""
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
