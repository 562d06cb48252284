package cli

import (
	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/stdlib/buildinfo"
)

func newApp(env Env) *cli.App {
	app := &cli.App{
		Name:                      "chaosctl",
		Usage:                     "inject faults into a service and check its guarantees",
		Version:                   buildinfo.Read().String(),
		Reader:                    env.Stdin,
		Writer:                    env.Stdout,
		ErrWriter:                 env.Stderr,
		ExitErrHandler:            func(*cli.Context, error) {}, // the default ends the process
		OnUsageError:              onUsageError,
		HideHelpCommand:           true, // see printHelp
		DisableSliceFlagSeparator: true, // faults contain commas
		Action: func(c *cli.Context) error {
			if name := c.Args().First(); c.Args().Present() && !isHelpCommand(name) {
				return unknownCommand(c.App, name)
			}
			return printHelp(c, c.Args().Get(1))
		},
		Commands: []*cli.Command{
			runCommand(env), campaignCommand(env), crashPointsCommand(env), injectCommand(env), upCommand(env),
			workerCommand(env), statusCommand(env), engineCommand(env),
			env.withPlugins(usesNamed, showCommand), replayCommand(env), minimizeCommand(env),
			env.withPlugins(usesNamed, checkCommand),
			env.withPlugins(usesNamed, verifyCommand),
			env.withPlugins(usesNamed, compareCommand),
			env.withPlugins(usesNamed, reportCommand),
			env.withPlugins(usesNamed, serveCommand),
			env.withPlugins(usesNamed, exportCommand),
			env.withPlugins(usesNamedFaults, withDescribedFaults(planCommand)),
			env.withPlugins(usesFaults, withDescribedFaults(doctorCommand)),
			env.withPlugins(usesFaults, withDescribedFaults(faultsCommand)),
			healCommand(env), systemsCommand(env), initCommand(env), pluginCommand(env), checkSystemCommand(env), benchCommand(env),
			selftestCommand(env), manCommand(env), completionsCommand(env), versionCommand(env),
		},
	}
	for _, command := range app.Commands {
		command.OnUsageError = onUsageError
		command.Description = appdoc.Reflow(command.Description)
		command.CustomHelpTemplate = asTemplate(commandHelp(command))
		command.HideHelpCommand = true
		if command.Before == nil {
			command.Before = noArguments
		}
	}
	app.Command("run").CustomHelpTemplate = asTemplate(runOverview)
	app.CustomAppHelpTemplate = asTemplate(appOverview)
	return app
}
