package cli

import (
	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/buildinfo"
)

func versionCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "version",
		Usage: "print the version",
		Flags: []cli.Flag{outputFlag(formatText, formatJSON)},
		Action: func(c *cli.Context) error {
			if c.String(flagOutput) == formatJSON {
				return printJSON(env.Stdout, buildinfo.Read())
			}
			cli.ShowVersion(c)
			return nil
		},
	}
}
