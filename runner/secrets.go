package runner

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/internal/input/envfile"
	"chaosctl/internal/input/secret"
)

// SetWithSecrets returns the settings of the system that differ from their defaults. They must not be stored.
func (c Campaign) SetWithSecrets() map[string]string { return c.Secrets.With(c.Set) }

// Written returns the parts of the settings that can hold credentials.
func (c Campaign) Written() secret.Settings {
	descriptions := []string{c.Definition}
	for _, file := range c.FaultFiles {
		descriptions = append(descriptions, file.Text)
	}
	return secret.Settings{Descriptions: descriptions, Compose: c.Compose, Set: c.Set, FileEnv: c.fileEnv()}
}

// fileEnv returns the entries of each env_file. Two roles may give one name different values.
func (c Campaign) fileEnv() (all []string) {
	for _, path := range envfile.NamedIn(c.Definition, c.Folder) {
		entries, _ := envfile.Entries([]string{path}) // no node starts without them
		all = append(all, entries...)
	}
	return all
}

// PublicFileEnv returns the entries of each env_file that hold no credential.
func (c Campaign) PublicFileEnv() []string {
	credentials := c.Credentials().Searched
	return slices.DeleteFunc(c.fileEnv(), func(entry string) bool {
		return slices.ContainsFunc(credentials, func(value string) bool { return strings.Contains(entry, value) })
	})
}

func (c Campaign) withWritten(s secret.Settings) Campaign {
	c.Definition = s.Descriptions[0]
	c.Compose = s.Compose
	c.Set = s.Set
	c.FaultFiles = slices.Clone(c.FaultFiles)
	for i := range c.FaultFiles {
		c.FaultFiles[i].Text = s.Descriptions[i+1]
	}
	return c
}

// Credentials returns those that the settings have without declaring them as secrets.
func (c Campaign) Credentials() secret.Credentials { return secret.Detect(c.Written()) }

// HasSecrets reports whether the settings have a secret or a credential, which the files of the nodes may then hold.
func (c Campaign) HasSecrets() bool {
	isSearched := func(value string) bool { return len(value) >= secret.MinSearched }
	return len(c.SecretSources) > 0 || slices.ContainsFunc(c.Credentials().Searched, isSearched)
}

// Public returns the campaign as it is printed and stored: with a placeholder and a source in the place of each credential.
func (p *Plan) Public() Campaign {
	found := p.Credentials()
	c := p.withWritten(found.Public)
	for _, name := range found.ByName.Used(found.Public) {
		c.CredentialSources = append(c.CredentialSources, p.SourceOf(name))
	}
	return c
}

// WithoutVarCredentials returns the campaign for workers, and the values that it lacks. It keeps the credentials that its files spell
// out, because those files travel too.
func (p *Plan) WithoutVarCredentials() (Campaign, secret.Values) {
	found := p.Credentials()
	inVars := secret.Values{}
	inFiles := secret.Values{}
	for name, value := range found.ByName {
		if found.InVar(name) {
			inVars[name] = value
		} else {
			inFiles[name] = value
		}
	}
	return p.Public().Reveal(inFiles), inVars
}

// AllSources returns those of the secrets and of the credentials. Their files must not be packed, sent or hashed.
func (p *Plan) AllSources() secret.Sources {
	return slices.Concat(p.SecretSources, p.Public().CredentialSources)
}

// PrivateFiles returns AllSources and each env_file. Those must not be packed or hashed either, but workers need them.
func (p *Plan) PrivateFiles() secret.Sources {
	all := p.AllSources()
	for _, path := range envfile.NamedIn(p.Definition, p.Folder) {
		all = append(all, secret.Source{File: path})
	}
	return all
}

// SourceOf returns the variable and the file that a value of Set has come from. For one of --set, it has only the name.
func (p *Plan) SourceOf(name string) secret.Source {
	for _, s := range p.Service.Settings {
		if s.Name != name {
			continue
		}
		if read, err := sourceOf(s).Read(); err == nil && read == p.Set[name] {
			return sourceOf(s)
		}
	}
	return secret.Source{Name: name}
}

// Reveal fills those placeholders of a public campaign that have values.
func (c Campaign) Reveal(values secret.Values) Campaign {
	c = c.withWritten(values.Reveal(c.Written()))
	c.CredentialSources = slices.DeleteFunc(slices.Clone(c.CredentialSources), func(s secret.Source) bool { return values[s.Name] != "" })
	return c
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
			c.Secrets = secret.Values{s.Name: value}.With(c.Secrets)
			c.SecretSources = append(c.SecretSources, sourceOf(s))
			c.Set = maps.Clone(c.Set)
			delete(c.Set, s.Name)
		default:
			c.Set = secret.Values{s.Name: value}.With(c.Set)
		}
	}
	return errors.Join(errs...)
}

func sourceOf(s system.Setting) secret.Source {
	return secret.Source{Name: s.Name, Env: s.Env, File: s.File}
}

// sources refuses a campaign whose values were not read from their sources, as on a worker of another version.
func (v *validation) sources(service system.Kind, c Campaign) {
	const unread = "the var %s was not read from its source: use a current chaosctl on every host, or package chaos"
	for _, s := range c.CredentialSources {
		v.check(false, "set", unread, s.Name)
	}
	for _, s := range service.Settings {
		_, isSet := c.Set[s.Name]
		if s.Secret {
			_, isSet = c.Secrets[s.Name]
		}
		v.check(isSet || !s.Secret && !s.Required, "set", unread, s.Name)
	}
}
