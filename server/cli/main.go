// Package cli is the command line of the memory server.
package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/cli/argorder"
	"chaosctl/internal/cli/flagvalue"
	"chaosctl/internal/cli/termtext"
	"chaosctl/server"
	"chaosctl/server/internal/service"
)

// Exit statuses.
const (
	exitOK    = 0
	exitError = 1
	exitUsage = 2
)

// version is the version of ai-memory that this program is compatible with. Scripts check it.
const version = service.Version

// Main runs the program and returns its exit status. The first argument is the program's name. If ctx ends, Main
// finishes the current operation and returns.
func Main(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return printError(termtext.NewWriter(stderr), run(ctx, args, stdin, stdout, stderr))
}

func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	if slices.ContainsFunc(args, func(arg string) bool { return !utf8.ValidString(arg) }) {
		return usagef("invalid UTF-8 was detected in one or more arguments")
	}
	if len(args) > 2 && args[1] == appdoc.CompleteCommand {
		return appdoc.PrintCompletions(stdout, newApp(commands(), nil, io.Discard, io.Discard), args[2:], flagValues)
	}
	app := newApp(neededCommands(args), stdin, stdout, stderr)
	args, err := helpAsFlag(app, args)
	if err != nil {
		return err
	}
	args, repeated := argorder.FlagsFirst(app, args)
	if repeated != "" {
		return usagef("the argument '%s' cannot be used multiple times", repeated)
	}
	if args, err = flagvalue.Normalize(app, args); err != nil {
		return &usageError{err}
	}
	return app.RunContext(ctx, args)
}

// neededCommands returns all commands, or only that of a server, so that it starts sooner.
func neededCommands(args []string) []*cli.Command {
	if serve := serveCommand(); len(args) > 1 && args[1] == serve.Name {
		return []*cli.Command{serve}
	}
	return commands()
}

// commands returns all commands in the order of the help.
func commands() []*cli.Command {
	return []*cli.Command{
		serveCommand(),
		mcpCommand(),
		syncDaemonCommand(),
		clusterCommand(),
		storeCommand(),
		updateCommand(),
		recallCommand(),
		searchCommand(),
		getCommand(),
		listCommand(),
		deleteCommand(),
		promoteCommand(),
		forgetCommand(),
		linkCommand(),
		consolidateCommand(),
		resolveCommand(),
		gcCommand(),
		statsCommand(),
		namespacesCommand(),
		exportCommand(),
		importCommand(),
		syncCommand(),
		mineCommand(),
		migrateCommand(),
		autoConsolidateCommand(),
		archiveCommand(),
		agentsCommand(),
		pendingCommand(),
		shellCommand(),
		completionsCommand(),
		manCommand(),
		versionCommand(),
		backupCommand(),
		restoreCommand(),
		curatorCommand(),
	}
}

func newApp(commands []*cli.Command, stdin io.Reader, stdout, stderr io.Writer) *cli.App {
	app := &cli.App{
		Name:            "ai-memory",
		Usage:           "a replicated memory server for AI agents, compatible with ai-memory " + version,
		HideVersion:     true,
		HideHelpCommand: true,
		Reader:          stdin,
		Writer:          stdout,
		ErrWriter:       stderr,
		Flags:           globalFlags(),
		Commands:        commands,
		OnUsageError:    onUsageError,
		ExitErrHandler:  func(*cli.Context, error) {}, // Main prints errors
		Before:          func(c *cli.Context) error { return cmp.Or(checkVariables(), refusePassphrase(c)) },
		Action: func(c *cli.Context) error {
			if c.Bool("version") {
				return printf(c, "ai-memory %s", version)
			}
			return requireSubcommand(c, "ai-memory")
		},
		DisableSliceFlagSeparator: true, // a namespace may contain commas
	}
	var help strings.Builder
	help.WriteString("\nGLOBAL OPTIONS:\n")
	for _, f := range app.Flags {
		fmt.Fprintf(&help, "   %s\n", f)
	}
	templates := helpTemplates{cli.CommandHelpTemplate + help.String(), cli.SubcommandHelpTemplate + help.String()}
	for _, command := range app.Commands {
		configure(command, "ai-memory "+command.Name, templates)
	}
	return app
}

type helpTemplates struct{ command, withSubcommands string }

// stringFlag finds its names faster than the library, which does so for each pair of flags.
type stringFlag struct {
	*cli.StringFlag
	names []string
}

func (f *stringFlag) Names() []string { return f.names }

// configure adds to a command and its subcommands what all commands have in common: errors, the global flags in the
// help, and a check of the number of arguments.
func configure(command *cli.Command, path string, help helpTemplates) {
	command.HideHelpCommand = true
	command.OnUsageError = onUsageError
	command.CustomHelpTemplate = help.command
	if len(command.Subcommands) > 0 {
		command.CustomHelpTemplate = help.withSubcommands
	}
	for i, f := range command.Flags {
		if f, ok := f.(*cli.StringFlag); ok {
			command.Flags[i] = &stringFlag{f, f.Names()}
		}
	}
	run := command.Action
	command.Action = func(c *cli.Context) error {
		if run == nil || len(command.Subcommands) > 0 && c.NArg() > 0 {
			return requireSubcommand(c, path)
		}
		if err := checkArguments(c.Args().Slice(), strings.Fields(command.ArgsUsage)); err != nil {
			return err
		}
		return run(c)
	}
	for _, sub := range command.Subcommands {
		configure(sub, path+" "+sub.Name, help)
	}
}

// globalFlags may stand before or after every command.
func globalFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "db", Usage: "`PATH` of the database file, or postgres:// URL", Value: server.DefaultDB, EnvVars: []string{"AI_MEMORY_DB"}},
		&cli.BoolFlag{Name: "json", Usage: "print results as JSON", DisableDefaultText: true},
		&cli.StringFlag{Name: "agent-id", Usage: "act as the agent `ID`", EnvVars: []string{agentVariable}},
		&cli.StringFlag{
			Name:  passphraseFlag,
			Usage: "fail, because this program cannot encrypt a database with the passphrase in `PATH`",
		},
		&cli.BoolFlag{Name: "version", Aliases: []string{"V"}, Usage: "print the version", DisableDefaultText: true},
	}
}

func requireSubcommand(c *cli.Context, path string) error {
	if c.NArg() > 0 {
		return usagef("unrecognized subcommand '%s'", c.Args().First())
	}
	return usagef("'%s' requires a subcommand but one was not provided", path)
}

// helpAsFlag replaces "help COMMAND" with "COMMAND --help".
func helpAsFlag(app *cli.App, args []string) ([]string, error) {
	if len(args) < 2 || args[1] != "help" {
		return args, nil
	}
	commands := app.Commands
	for _, name := range args[2:] {
		if strings.HasPrefix(name, "-") {
			break
		}
		command := findCommand(commands, name)
		if command == nil {
			return nil, usagef("unrecognized subcommand '%s'", name)
		}
		commands = command.Subcommands
	}
	return slices.Concat(args[:1], args[2:], []string{"--help"}), nil
}

func findCommand(commands []*cli.Command, name string) *cli.Command {
	for _, command := range commands {
		if command.HasName(name) {
			return command
		}
	}
	return nil
}
