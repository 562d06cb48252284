package cli

import (
	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/buildinfo"
)

// versionCommand identifies the build, which --version cannot: scripts expect the output of ai-memory 0.6.0 there.
func versionCommand() *cli.Command {
	return &cli.Command{
		Name: "version", Usage: "print the build of this program",
		Action: func(c *cli.Context) error {
			build := buildinfo.Read()
			return printResult(c, map[string]any{"compatible_with": version, "build": build}, "ai-memory %s\nbuild: %s", version, build)
		},
	}
}
