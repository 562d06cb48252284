package cli

import (
	"os/exec"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
)

const flagSchema = "schema"

func systemsCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "systems",
		Usage: "list the systems that chaosctl can test, and what this host lacks",
		Description: `Use a name with chaosctl run --system. To test your own service, describe it: see chaosctl init.

EXAMPLES
   chaosctl systems
   chaosctl systems --schema >chaosctl.schema.json`,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: flagSchema, DisableDefaultText: true, Usage: "print the JSON schema of files that describe a service, for editors"},
			outputFlag(formatText, formatJSON),
		},
		Action: func(c *cli.Context) error {
			if c.Bool(flagSchema) {
				_, err := c.App.Writer.Write(describe.Schema())
				return outputError(err)
			}
			return outputError(env.printSystems(c.String(flagOutput)))
		},
	}
}

// systemDescription is a line of chaosctl systems.
type systemDescription struct {
	Name       string   `json:"name"`
	Summary    string   `json:"summary"`
	Version    string   `json:"version"`    // of the installed program; empty if it is missing
	Guarantees []string `json:"guarantees"` // that campaigns check
	Weakness   string   `json:"weakness"`   // a guarantee that the system does not claim
	Remedy     string   `json:"remedy"`     // how to install what is missing
}

func (env Env) describeSystems() []systemDescription {
	var all []systemDescription
	for _, s := range env.Registry.Systems {
		d := systemDescription{Name: s.Name, Summary: s.Summary, Guarantees: guarantee.Of(s.Defaults.Guarantees), Weakness: s.Weakness}
		if s.Program == "" {
			d.Version = "part of this program"
		} else if d.Version = versionOf(campaign.FindProgram("", s.Program)); d.Version == "" {
			d.Remedy = "install " + s.Program
			if s.Package != "" {
				d.Remedy += ", on Debian with: apt-get install " + s.Package
			}
		}
		all = append(all, d)
	}
	return all
}

// versionOf returns the first line that a program prints about its version, or "".
func versionOf(program string) string {
	output, err := exec.Command(program, "--version").Output() //nolint:noctx // it ends at once
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(output), "\n")
	return strings.TrimSpace(line)
}

func (env Env) printSystems(format string) error {
	all := env.describeSystems()
	if format == formatJSON {
		return printJSON(env.Stdout, all)
	}
	var rows [][]string
	for _, s := range all {
		version := s.Version
		if version == "" {
			version = "missing: " + s.Remedy
		}
		rows = append(rows, []string{s.Name, s.Summary, version, strings.Join(s.Guarantees, ","), orDash(s.Weakness)})
	}
	return reports.PrintTable(env.Stdout, []string{"SYSTEM", "DESCRIPTION", "VERSION", "GUARANTEES", "NOT GUARANTEED"}, rows)
}
