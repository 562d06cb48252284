package chaosctl

import (
	"github.com/urfave/cli/v2"
)

const flagCycle = "cycle"

const replayHelp = `Usage: chaosctl replay [FLAGS] FOLDER

The cycle makes the same random choices, because they depend only on the campaign's seed, the fault, the
cycle and the attempt. Timing still varies: a kill may interrupt another write. After --reuse, the cycles
before it on its cluster run first.

EXAMPLES
   chaosctl replay runs/20261125T031500Z-5f3a --cycle 7
   chaosctl replay runs/nightly --fault 'partition(for=2s)' --cycle 12

EXIT STATUS
   as of run: 1 means that the cycle failed again`

func replayCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "replay",
		Usage:       "run one cycle of a stored campaign again with the same random choices",
		ArgsUsage:   "RUN",
		Description: replayHelp,
		Flags: append([]cli.Flag{
			&cli.IntFlag{Name: flagCycle, DefaultText: "required", Usage: "run cycle `N`"},
			&cli.StringFlag{Name: flagFault, Usage: "run the cycle of `FAULT`; needed if the campaign has several faults"},
			pluginsFlag(),
		}, append(attachFlags(), presentationFlags(printsTables, formatText, formatJSON, formatJSONL)...)...),
		Before: argumentCount(1, 1, "one campaign's folder"),
		Action: func(c *cli.Context) error {
			stored, err := env.openPlan(c, c.Args().First())
			if err != nil {
				return err
			}
			plan, err := stored.Replay(c.String(flagFault), c.Int(flagCycle))
			if err != nil {
				return err
			}
			return env.runPlan(c, plan)
		},
	}
}
