package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/flagvalue"
)

func unknownCommand(app *cli.App, name string) error {
	commands := append(app.VisibleCommands(), &cli.Command{Name: "help"})
	suggestion := strings.Replace(cli.SuggestCommand(commands, name), "Did", "did", 1)
	return usageError("unknown command %q: %s see chaosctl help all", name, suggestion)
}

// noArguments is for commands that take flags only.
func noArguments(c *cli.Context) error {
	if c.Args().Present() {
		return usageError("unexpected argument %q: %s takes flags only; see chaosctl help %s",
			c.Args().First(), c.Command.Name, c.Command.Name)
	}
	return nil
}

// argumentCount limits the number of arguments. A most of 0 means any number.
func argumentCount(least, most int, expected string) cli.BeforeFunc {
	return func(c *cli.Context) error {
		if n := c.NArg(); n < least || most > 0 && n > most {
			return usageError("%s needs %s but got %d arguments; see chaosctl help %s", c.Command.Name, expected, n, c.Command.Name)
		}
		return nil
	}
}

func onUsageError(c *cli.Context, err error, _ bool) error {
	return &failure{exitUsage, codeUsage, explainFlagError(c.Command, err)}
}

// explainFlagError rewrites an error of the flag parser. It adds the nearest flag or the expected
// value.
func explainFlagError(command *cli.Command, err error) error {
	text := err.Error()
	if name, found := strings.CutPrefix(text, "flag provided but not defined: -"); found {
		name = strings.TrimLeft(name, "-")
		if suggestion := cli.SuggestFlag(command.VisibleFlags(), name, true); suggestion != "" {
			return fmt.Errorf("unknown flag --%s: did you mean %s?", name, suggestion)
		}
		return fmt.Errorf("unknown flag --%s: see chaosctl help %s", name, command.Name)
	}
	if name, found := strings.CutPrefix(text, "flag needs an argument: -"); found {
		return fmt.Errorf("--%s needs a value: see chaosctl help %s", strings.TrimLeft(name, "-"), command.Name)
	}
	m := regexp.MustCompile(`^invalid (?:boolean )?value "(.*)" for (?:flag )?-?([^:]+): `).FindStringSubmatch(text)
	if m == nil {
		return errors.New(text)
	}
	return fmt.Errorf("--%s: %q must be %s", m[2], m[1], expectedValue(command, m[2]))
}

func expectedValue(command *cli.Command, name string) string {
	i := slices.IndexFunc(command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), name) })
	if i < 0 {
		return "valid"
	}
	switch command.Flags[i].(type) {
	case *cli.IntFlag:
		return "a whole number"
	case *cli.IntSliceFlag:
		return "one whole number; repeat the flag for more"
	case *cli.Float64Flag:
		return "a number"
	case *cli.DurationFlag:
		return "a duration such as 500ms or 10s"
	case optionalValueFlag:
		return "an address such as 127.0.0.1:8080"
	case *cli.BoolFlag:
		return "true or false"
	}
	return "valid"
}

// explainValue words an error of flagvalue like those of the library.
func explainValue(err error) error {
	if invalid, ok := errors.AsType[*flagvalue.Error](err); ok {
		command := &cli.Command{Flags: []cli.Flag{invalid.Flag}}
		if expected := expectedValue(command, invalid.Flag.Names()[0]); expected != "valid" {
			return usageError("%s: %q must be %s", invalid.Name, invalid.Value, expected)
		}
	}
	return usageError("%w", err)
}
