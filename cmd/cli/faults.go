package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/faults/fault"
	"chaosctl/reports"
)

func faultsCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "faults",
		Usage: "list the faults and their parameters",
		Description: `EXAMPLES
   chaosctl faults
   chaosctl faults --output json | jq -r '.[].name'`,
		Flags: []cli.Flag{outputFlag(formatText, formatJSON)},
		Action: func(c *cli.Context) error {
			if c.String(flagOutput) == formatJSON {
				return printJSON(env.Stdout, describeFaults(env.Registry.Faults))
			}
			return printFaults(env.Stdout, env.Registry.Faults)
		},
	}
}

type faultDescription struct {
	Name     string                 `json:"name"`
	Aliases  []string               `json:"aliases"`
	Summary  string                 `json:"summary"`
	Params   []parameterDescription `json:"params"`
	Needs    []string               `json:"needs"`
	Conflict string                 `json:"conflict_key"`
}

type parameterDescription struct {
	Name    string `json:"name"`
	Default string `json:"default"`
	Range   string `json:"range"`
	Help    string `json:"help"`
}

func describeFaults(all []fault.Kind) []faultDescription {
	var described []faultDescription
	for _, kind := range all {
		s := kind.Spec
		d := faultDescription{
			Name: s.Name, Aliases: append([]string{}, s.Aliases...), Summary: s.Summary,
			Params: []parameterDescription{}, Needs: append([]string{}, s.Requirements...), Conflict: s.ConflictKey,
		}
		for _, p := range s.Params {
			d.Params = append(d.Params, parameterDescription(p))
		}
		described = append(described, d)
	}
	return described
}

func printFaults(out io.Writer, all []fault.Kind) error {
	var kinds, params [][]string
	for _, kind := range all {
		s := kind.Spec
		kinds = append(kinds, []string{s.Name, orDash(strings.Join(s.Aliases, "; ")), orDash(strings.Join(s.Requirements, "; ")), s.Summary})
		for _, p := range s.Params {
			params = append(params, []string{s.Name, p.Name, p.Default, p.Range, p.Help})
		}
	}
	if err := reports.PrintTable(out, []string{"FAULT", "ALIASES", "REQUIREMENTS", "EFFECT"}, kinds); err != nil {
		return err
	}
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	return reports.PrintTable(out, []string{"FAULT", "PARAMETER", "DEFAULT", "ACCEPTS", "MEANING"}, params)
}
