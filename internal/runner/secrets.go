package runner

import (
	"errors"
	"maps"

	"chaosctl/cluster/system"
	"chaosctl/internal/input/secret"
)

// SetWithSecrets returns the settings of the system that differ from their defaults. They must not be stored.
func (c Campaign) SetWithSecrets() map[string]string { return c.Secrets.With(c.Set) }

// Credentials returns those that the settings have without declaring them as secrets.
func (c Campaign) Credentials() secret.Credentials {
	descriptions := []string{c.Definition}
	for _, file := range c.FaultFiles {
		descriptions = append(descriptions, file.Text)
	}
	return secret.Detect(secret.Settings{Descriptions: descriptions, Compose: c.Compose, Set: c.Set})
}

// Redactor removes the secrets and the credentials of the settings. Only a child process knows those that the service hands out.
func (c Campaign) Redactor() *secret.Redactor {
	r := c.Secrets.Redactor().Learning()
	r.LearnDetected(c.Credentials())
	return r
}

// ReadSources reads the settings that come from the environment or a file, and moves the secret ones from Set to Secrets.
func (c *Campaign) ReadSources(service system.Kind) error {
	var errs []error
	for _, s := range service.Settings {
		if !s.Secret && !s.Required && s.Env == "" && s.File == "" {
			continue
		}
		value, isSet := c.Set[s.Name]
		err := secret.Check(s.Name, value)
		if !isSet {
			value, err = sourceOf(s).Read()
		}
		switch {
		case errors.Is(err, secret.ErrMissing) && !s.Secret && !s.Required: // it has a default
		case err != nil:
			errs = append(errs, err)
		case s.Secret:
			c.Secrets, c.SecretSources = withEntry(c.Secrets, s.Name, value), append(c.SecretSources, sourceOf(s))
			c.Set = maps.Clone(c.Set)
			delete(c.Set, s.Name)
		default:
			c.Set = withEntry(c.Set, s.Name, value)
		}
	}
	return errors.Join(errs...)
}

// withEntry copies the map, which may be nil or belong to the caller.
func withEntry(values map[string]string, name, value string) map[string]string {
	changed := map[string]string{name: value}
	maps.Copy(changed, values)
	return changed
}

func sourceOf(s system.Setting) secret.Source {
	return secret.Source{Name: s.Name, Env: s.Env, File: s.File}
}

// sources refuses a campaign whose values were not read from their sources, as on a worker of an earlier release.
func (v *validation) sources(service system.Kind, c Campaign) {
	for _, s := range service.Settings {
		_, isSet := c.Set[s.Name]
		if s.Secret {
			_, isSet = c.Secrets[s.Name]
		}
		v.check(isSet || !s.Secret && !s.Required, "set", "the var %s was not read from its source: use a current chaosctl on every host, or package chaos", s.Name)
	}
}
