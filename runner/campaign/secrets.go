package campaign

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"chaosctl/internal/input/secret"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// withSecrets returns a stored campaign with its secrets and credentials. Each comes from its source: a variable, a file, or else the
// description, the Compose file or the fault file that spelled it out. The user's Set supplies the rest.
func (s storedCampaign) withSecrets(user Request) (runner.Campaign, error) {
	var errs []error
	read := func(source secret.Source, fallback string) string {
		value, err := source.Read()
		switch given := user.Set[source.Name]; {
		case !errors.Is(err, secret.ErrMissing):
			errs = append(errs, err)
		case fallback != "":
			value = fallback
		case given != "":
			value = given
		case s.isVar(source.Name):
			errs = append(errs, fmt.Errorf("%w, or give it with --set %s=VALUE", err, source.Name))
		case user.System == "": // another system has its own
			errs = append(errs, fmt.Errorf("the credential %s is not stored, and the file or variable that had it has changed: "+
				"restore that, or give its former value with --set %[1]s=VALUE", source.Name))
		}
		return value
	}
	c := s.Campaign
	c.Secrets = secret.Values{}
	for _, source := range s.SecretSources {
		c.Secrets[source.Name] = read(source, "")
	}
	inFiles := sync.OnceValue(func() secret.Values {
		return credentialsInFiles(c, s.descriptionPath(), user).Refill(s.Written())
	})
	for _, isVar := range []bool{true, false} { // a Compose file may use the vars
		values := secret.Values{}
		for _, source := range s.CredentialSources {
			switch {
			case s.isVar(source.Name) != isVar:
			case isVar:
				values[source.Name] = read(source, "")
			default:
				values[source.Name] = read(source, inFiles()[source.Name])
			}
		}
		maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
		c = c.Reveal(values)
	}
	c.CredentialSources = nil
	return c, errors.Join(errs...)
}

// ChangesIn returns the names of those values of --set that do more than supply a secret or a credential of a stored campaign.
func (p *Plan) ChangesIn(set map[string]string) []string {
	credentials := slices.Collect(maps.Values(p.Credentials().ByName))
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(name string) bool {
		current, isSet := p.SetWithSecrets()[name]
		return current == set[name] && isSet || !isSet && slices.Contains(credentials, set[name])
	})
}

// checkSchedules refuses a credential in a fault. Records and reproducers must spell out their schedules, because those identify them.
func checkSchedules(p *Plan) error {
	for _, s := range p.Schedules {
		if text := s.String(); secret.IsInParameter(text) {
			return inputError("--fault: %s has a credential, which every record would store: put * into a pattern, or give a fault of your own a var",
				secret.WithoutLiterals(text, secret.Config))
		}
	}
	return nil
}

func (s storedCampaign) isVar(name string) bool {
	return s.Set[name] == secret.Placeholder(name) || slices.ContainsFunc(s.SecretSources, func(o secret.Source) bool { return o.Name == name })
}

func (s storedCampaign) descriptionPath() string { return filepath.Join(s.Folder, s.SystemFile) }

// credentialsInFiles returns those that the files of a campaign have now. A file that is gone or invalid has none.
func credentialsInFiles(c runner.Campaign, description string, user Request) secret.Credentials {
	now := runner.Campaign{Set: c.Set}
	if c.Definition != "" {
		now.Selection, _ = catalog.SelectWith(description, secret.Values(c.Set).With(user.Set))
	}
	paths := user.FaultFiles
	if len(paths) == 0 {
		paths = faultFilePaths(c)
	}
	now.FaultFiles, _ = catalog.ReadFaultFiles(paths)
	return now.Credentials()
}

func faultFilePaths(c runner.Campaign) (paths []string) {
	for _, file := range c.FaultFiles {
		paths = append(paths, filepath.Join(file.Folder, filepath.Base(file.Name)))
	}
	return paths
}
