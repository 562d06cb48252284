package secret

import (
	"encoding/json"
	"path"
	"slices"
	"strings"
)

// storedService has the settings of a Compose service that can hold credentials.
type storedService struct {
	Build struct {
		Flags  []string
		Inline string
	}
	Container struct {
		Env, Entrypoint, Cmd []string
		Health               struct{ Test []string }
		Mounts               []storedMount
	}
}

// storedMount has a File if it is an inline config or secret.
type storedMount struct {
	Target string
	File   struct {
		Content  string
		IsSecret bool
	}
}

// addServices finds the credentials in the stored services of a Compose file.
func (d *detector) addServices(at place, stored string, set map[string]string) {
	var project struct {
		Services    []storedService
		Credentials []string
	}
	if stored != "" && json.Unmarshal([]byte(stored), &project) != nil {
		d.add(at, stored)
	}
	for _, entry := range project.Credentials {
		d.addAssignment(at, entry)
	}
	for _, s := range project.Services {
		c := s.Container
		for _, entry := range c.Env {
			d.addAssignment(at, entry)
		}
		at.key = "command"
		for _, words := range [][]string{slices.Concat(c.Entrypoint, c.Cmd), c.Health.Test, s.Build.Flags, {s.Build.Inline}} {
			d.addText(at, strings.Join(words, " ")) // a flag and its value may be two words
		}
		for _, m := range c.Mounts {
			d.addInlineFile(at, m, set)
		}
	}
}

// addAssignment takes NAME=VALUE.
func (d *detector) addAssignment(at place, entry string) {
	name, value, _ := strings.Cut(entry, "=")
	at.key = name
	at.before = name + "="
	d.addText(at, value)
	if strengthOf(name).acceptsAsSetting(value) {
		d.add(at, value)
	}
}

// addInlineFile adds the lines of a secret one by one, because a log may put a prefix before each.
func (d *detector) addInlineFile(at place, m storedMount, set map[string]string) {
	at.key = path.Base(m.Target)
	d.addText(at, m.File.Content)
	if !m.File.IsSecret && !isCredentialName(at.key) {
		return
	}
	for line := range strings.Lines(privateKey.ReplaceAllString(m.File.Content, "")) {
		d.add(at, line)
	}
	for name, value := range set {
		if value == m.File.Content {
			d.varUse[name] = alwaysSecret
		}
	}
}
