package cli

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/system"
	"chaosctl/runner"
)

// fetchImages pulls the images of a campaign with progress, which the preflight would do silently.
func (env Env) fetchImages(c *cli.Context, settings *runner.Campaign, service system.Kind) error {
	if len(service.Images) == 0 {
		return nil
	}
	for _, note := range service.Notes {
		fmt.Fprintln(env.Stderr, "note:", oneLine(note))
	}
	progress := env.Stderr
	if c.Bool(flagQuiet) {
		progress = io.Discard
	}
	return env.interruptible(c.Context, func(ctx context.Context) error { return settings.FetchImages(ctx, service, progress) })
}
