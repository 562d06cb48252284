package describe

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/describe/internal/compose"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/joined"
)

// composeSection names the Compose files whose services become roles. A text alone is one file.
type composeSection struct {
	Files    []string `yaml:"files"`
	Profiles []string `yaml:"profiles"`
	Jobs     []string `yaml:"jobs"`   // services that run once, although no other one waits for their end
	Skip     []string `yaml:"skip"`   // services to leave out
	Ignore   []string `yaml:"ignore"` // keys and mount targets that would be refused

	stored    string
	project   *compose.Project
	instances []compose.Instance // the nodes by their indexes, and then the jobs
	storage   *compose.Storage
}

// setText implements shortForm.
func (c *composeSection) setText(text string) { c.Files = []string{text} }

func (c *composeSection) isJob(service string) bool {
	return slices.Contains(c.Jobs, service) || c.project.IsAwaited(service)
}

// Inputs are the facts beside its text that a description depends on.
type Inputs struct {
	Set      map[string]string // values of vars, and of the file's variables
	Services string            // from Definition.Services; the files are then not read

	Allowed []string // the exceptions from the confinement of the service

	NeedsNoWorkload bool // the user brings the tests
	IsStored        bool // the text is that of a campaign, whose env_file may be gone
}

// loadCompose turns the services into roles. It reports whether that worked, or was not needed.
func loadCompose(d *Definition, m *mistakes, in Inputs) bool {
	c := d.Compose
	if c == nil {
		return true
	}
	m.forbid("attach", "compose starts new containers: remove compose or attach")
	m.forbid("node", "the Compose file describes the nodes: move these keys under roles, to the name of a service")
	if len(c.Files) == 0 {
		m.add("compose.files", "it is missing: name a file, such as [compose.yaml]")
		return false
	}
	var err error
	if c.stored = in.Services; c.stored == "" {
		c.project, err = compose.Load(compose.Options{
			Folder: d.folder, Files: c.Files, Profiles: c.Profiles, Ignore: c.Ignore, Skip: c.Skip, Values: composeValues(d, in.Set),
		})
		c.stored = c.project.Encode()
	}
	if err == nil {
		c.project, err = compose.Decode(c.stored, d.folder, nil)
	}
	if joined.Map(err, func(one error) error { m.add("compose", "%w", one); return one }) == nil {
		addServices(d, m)
	}
	return len(m.all) == 0
}

// composeValues returns the values of variables in the Compose file. The var tag also sets TAG.
func composeValues(d *Definition, set map[string]string) map[string]string {
	values := map[string]string{}
	maps.Copy(values, set)
	for _, s := range settingsOf(d) {
		value, isSet := set[s.Name]
		if !isSet && !s.Secret {
			value = varsAsParams(d)[s.Name].value() // a campaign reports a missing source
			if read, err := (secret.Source{Name: s.Name, Env: s.Env, File: s.File}).Read(); err == nil && s.Env+s.File != "" {
				value = read
			}
		}
		if s.Secret {
			value = secret.Placeholder(s.Name)
		}
		values[s.Name], values[strings.ToUpper(s.Name)] = value, value
	}
	return values
}

// revealSecrets gives the containers of a copied definition the values of its secret vars.
func revealSecrets(d *Definition) {
	secrets := secret.Values{}
	for name, v := range d.Vars {
		if v.Secret && v.Default != nil {
			secrets[name] = v.value()
		}
	}
	if d.Compose == nil || len(secrets) == 0 {
		return
	}
	d.Compose, d.Roles = new(*d.Compose), maps.Clone(d.Roles)
	d.Compose.project, _ = compose.Decode(d.Compose.stored, d.folder, secrets) // Parse has decoded it
	d.Compose.storage = d.Compose.project.PlanStorage(d.Compose.instances)
	for name, r := range d.Roles {
		d.Roles[name] = new(*r)
		d.Roles[name].container = d.Compose.container(name)
	}
}

// describeCompose adds the variables, builds and notes of the Compose file.
func describeCompose(d *Definition, t *topology, k *system.Kind) {
	if d.Compose == nil {
		return
	}
	p := d.Compose.project
	for _, name := range p.Variables {
		if _, isVar := d.Vars[strings.ToLower(name)]; !isVar {
			k.Settings = append(k.Settings, system.Setting{Name: name, Help: "a variable of the Compose file"})
		}
	}
	k.Notes = slices.Concat(p.Notes, serviceNotes(t))
	for _, s := range p.Services {
		if d.Compose.isJob(s.Name) && !slices.Contains(k.Images, s.Image) {
			k.Images = append(k.Images, s.Image)
		}
	}
	k.Preflight = p.CheckLimits
	k.BuildImage = func(ctx context.Context, name string, progress io.Writer) error {
		i := slices.IndexFunc(p.Services, func(s compose.Service) bool { return s.Image == name && s.Build != nil })
		if i < 0 {
			return nil
		}
		if err := p.Services[i].Build.Run(ctx, name, progress); err != nil {
			return d.redact(fmt.Errorf("service %s: %w", p.Services[i].Name, err))
		}
		return nil
	}
}
