package cli

import (
	"errors"

	"github.com/urfave/cli/v2"

	"chaosctl/runner/tools/inject"
	"chaosctl/runner/tools/up/api"
)

// injectLive is inject within chaosctl up. The cluster is disposable, so it asks for no consent.
func injectLive(env Env, c *cli.Context, client api.Client) error {
	for _, name := range c.LocalFlagNames() {
		if name != flagFor && name != flagOutput && name != flagYes {
			return usageError("--%s needs --%s: without that, inject acts on the cluster of chaosctl up, which has its own flags", name, flagSystem)
		}
	}
	h, err := newHeldFault(env, c)
	if err != nil {
		return err
	}
	h.isLive = true
	started, err := inject.StartLive(c.Context, client, c.Args().First())
	refusal, isResponse := errors.AsType[*api.Error](err)
	switch {
	case err == nil:
		return h.run(c, started)
	case isResponse && refusal.Code == api.BadRequest:
		return &failure{exitUsage, codeBadParameter, err}
	case isResponse && (refusal.Code == api.Unsupported || refusal.Code == api.NoTarget):
		return &failure{exitRefused, codeFaultRefused, err}
	}
	return err
}
