package secret

import (
	"encoding/json"
	"path"
	"slices"
	"strings"
)

// storedContainer has the settings of a Compose service that can hold credentials.
type storedContainer struct {
	Env, Entrypoint, Cmd []string
	Mounts               []storedMount
}

// storedMount has a File if it is an inline config or secret.
type storedMount struct {
	Target string
	File   struct {
		Content  string
		IsSecret bool
	}
}

// addServices finds the credentials in the stored services of a Compose file, and in the values of its variables.
func (d *detector) addServices(stored string, set map[string]string) {
	var project struct {
		Services []struct{ Container storedContainer }
	}
	_ = json.Unmarshal([]byte(stored), &project) // the text itself is never published
	for _, s := range project.Services {
		for _, entry := range slices.Concat(s.Container.Env, s.Container.Entrypoint, s.Container.Cmd) {
			d.addAssignment(entry)
		}
		d.addText(strings.Join(s.Container.Cmd, " ")) // a flag and its value may be two words
		for _, m := range s.Container.Mounts {
			d.addInlineFile(m, set)
		}
	}
	for name, value := range set {
		d.addAssignment(name + "=" + value)
	}
}

// addAssignment reads NAME=VALUE and NAME: VALUE, and finds the logins in any other text.
func (d *detector) addAssignment(text string) {
	d.addText(text)
	end := strings.IndexAny(text, "=:")
	if end >= 0 && isCredentialName(unquote(text[:end])) {
		d.addTemplate(unquote(text[end+1:]), inCredential)
	}
}

func unquote(text string) string { return strings.Trim(strings.TrimSpace(text), `"',`) }

// addInlineFile adds the lines of a secret one by one, because a log may put a prefix before each.
func (d *detector) addInlineFile(m storedMount, set map[string]string) {
	isSecret := m.File.IsSecret || isCredentialName(path.Base(m.Target))
	for line := range strings.Lines(m.File.Content) {
		d.addAssignment(line)
		if isSecret {
			d.addValue(line)
		}
	}
	for name, value := range set {
		if isSecret && value == m.File.Content {
			d.varUse[name] = inCredential
		}
	}
}
