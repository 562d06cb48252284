package catalog

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/describe"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/runner"
)

// Plan extends a registry for a campaign, and plans the campaign.
func Plan(r runner.Registry, c runner.Campaign) (*runner.Plan, error) {
	extended, err := Extend(r, c)
	if err != nil {
		return nil, err
	}
	return runner.NewPlan(extended, c)
}

// Extend returns a registry with what a campaign has stored in its settings. It does not change the given one.
func Extend(r runner.Registry, c runner.Campaign) (runner.Registry, error) {
	c.Agents.Secrets = c.Secrets.With(c.Credentials().Distinctive())
	r, err := withDescribed(r, c)
	if err != nil {
		return r, err
	}
	if c.NextBinary != "" || c.Upgrade.To != "" {
		r.Systems = slices.Clone(r.Systems)
		for i, s := range r.Systems {
			r.Systems[i].Capabilities = append(slices.Clone(s.Capabilities), system.NextProgram)
		}
	}
	if r, err = withHosts(r, c); err != nil {
		return r, err
	}
	return WithPlugins(withPlainLab(r, c), c.Plugins)
}

// Select returns the selection of a system by its name, or of a service that a file describes.
func Select(nameOrFile string) (runner.Selection, error) { return SelectWith(nameOrFile, nil) }

// SelectWith is Select with the user's settings, which a Compose file may use.
func SelectWith(nameOrFile string, set map[string]string) (runner.Selection, error) {
	return selectSystem(nameOrFile, set, false)
}

func selectSystem(nameOrFile string, set map[string]string, needsNoWorkload bool) (runner.Selection, error) {
	if !strings.ContainsAny(nameOrFile, "./") {
		return runner.Selection{System: nameOrFile}, nil
	}
	text, folder, err := readDescription(nameOrFile)
	if err != nil {
		return runner.Selection{}, fmt.Errorf("read the definition of the system: %w", err)
	}
	if needsNoWorkload {
		text = asDescription(nameOrFile, text)
	}
	d, err := describe.ParseWith(text, folder, describe.Inputs{Set: set, NeedsNoWorkload: needsNoWorkload})
	if err != nil {
		return runner.Selection{}, inFile(nameOrFile, err)
	}
	return runner.Selection{System: d.Name, Definition: text, Folder: folder, Compose: d.Services(), NeedsNoWorkload: needsNoWorkload}, nil
}

// VarsOf returns the names of the settings in a description. It returns false for a built-in system and for an invalid file.
func VarsOf(nameOrFile string, set map[string]string) (names []string, isDescribed bool) {
	s, err := SelectWith(nameOrFile, set)
	if err != nil || s.Definition == "" {
		return nil, false
	}
	d, err := describe.ParseWith(s.Definition, s.Folder, describe.Inputs{Set: set, Services: s.Compose})
	if err != nil {
		return nil, false
	}
	for _, setting := range d.Kind().Settings {
		names = append(names, setting.Name)
	}
	return names, true
}

// inFile adds the name of a file to each of several errors.
func inFile(name string, err error) error {
	return joined.Map(err, func(err error) error { return fmt.Errorf("%s: %w", name, err) })
}
