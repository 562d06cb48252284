package cli

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/describe"
	"chaosctl/internal/stdlib/joined"
)

// initFromCompose also writes the description of a file with refused keys, because the user resolves those there.
func (env Env) initFromCompose(c *cli.Context, e describe.Example) error {
	if c.IsSet(flagCommand) {
		return usageError("--%s: the Compose file has the commands of its services", flagCommand)
	}
	text, refused := e.ComposeText(e.Protocol)
	if refused = joined.Map(refused, func(err error) error { return usageError("%w", err) }); text == "" {
		return refused
	}
	if err := writeNew(e.File, text); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(env.Stdout, "Wrote %s. Follow its three steps, then run: chaosctl check-system %s\n", e.File, e.File); err != nil {
		return outputError(err)
	}
	return refused
}
