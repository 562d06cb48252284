package crashcommand

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"chaosctl/internal/input/secret"
	"chaosctl/runner"
)

// written returns the parts of the settings that can hold credentials. The check counts as the last word of the command.
func (s Settings) written() secret.Settings {
	return secret.Settings{Command: append(slices.Clone(s.Command), s.Check), Set: s.Set}
}

func (s Settings) withWritten(w secret.Settings) Settings {
	last := len(w.Command) - 1
	s.Command = w.Command[:last]
	s.Check = w.Command[last]
	s.Set = w.Set
	return s
}

// Withhold finds the credentials of a task, and of the campaign of its System, which may be zero. It sets Public, and what the sweep needs
// to redact the command's output.
func (t *Task) Withhold(system runner.Campaign) {
	ofSystem := system.Credentials()
	written := t.written()
	written.Env = t.Env
	written.Set = map[string]string{}
	maps.Copy(written.Set, system.Set)
	maps.DeleteFunc(written.Set, func(name, _ string) bool { return ofSystem.InVar(name) })
	found := secret.Detect(written)
	t.Secrets = system.Secrets
	t.Searched = slices.Concat(found.Searched, ofSystem.Searched)
	t.Public = t.withWritten(found.Public)
	for _, name := range found.ByName.Used(found.Public) {
		source := secret.Source{Name: name}
		if value := found.ByName[name]; t.Env.Get(name) == value && secret.LooksGenerated(value) {
			source.Env = name
		}
		t.Public.Credentials = append(t.Public.Credentials, source)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Set)) { // the description names the sources of the others
		if ofSystem.InVar(name) {
			t.Public.Set[name] = secret.Placeholder(name)
			t.Public.Credentials = append(t.Public.Credentials, secret.Source{Name: name})
		}
	}
}

// Reveal fills the placeholders of stored settings from their variables, or else from the values of --set. It returns the other values.
func (s *Settings) Reveal(set map[string]string) (others map[string]string, err error) {
	others = maps.Clone(set)
	values := secret.Values{}
	for _, source := range s.Credentials {
		value, problem := source.Read()
		if given, isGiven := set[source.Name]; isGiven {
			value = given
		} else if problem != nil {
			err = errors.Join(err, fmt.Errorf("%w, or give it with --set %s=VALUE", problem, source.Name))
		}
		values[source.Name] = value
		delete(others, source.Name)
	}
	*s = s.withWritten(values.Reveal(s.written()))
	s.Credentials = nil
	return others, err
}

func (t Task) redactor() *secret.Redactor {
	r := t.Secrets.Redactor().Learning()
	r.LearnDetected(secret.Credentials{Searched: t.Searched})
	return r
}
