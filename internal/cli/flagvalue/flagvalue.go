// Package flagvalue gives the values on a command line the meaning that people expect. urfave/cli reads 010 as eight, and
// no shell expands the ~ in --out=~/runs.
package flagvalue

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/input/userpath"
)

// Normalize rewrites a command line that argorder.FlagsFirst has sorted. The values of number flags are decimal or an error.
// A leading ~ is expanded in flags and arguments whose placeholder in the help names a path: see appdoc.IsPath. It does not
// see environment variables.
func Normalize(app *cli.App, args []string) ([]string, error) {
	args = slices.Clone(args)
	flags, commands := app.Flags, app.Commands
	var placeholders []string // of the remaining arguments
	hasFlags := true
	for i := 1; i < len(args); i++ {
		var err error
		word := args[i]
		command := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(word) })
		switch {
		case hasFlags && word == "--":
			hasFlags, commands = false, nil
		case hasFlags && strings.HasPrefix(word, "-") && word != "-":
			name, value, isAttached := strings.Cut(word, "=")
			f := findFlag(flags, strings.TrimLeft(name, "-"))
			if f != nil && isAttached {
				value, err = normalize(f, name, value)
				args[i] = name + "=" + value
			} else if f != nil && i+1 < len(args) {
				i++
				args[i], err = normalize(f, name, args[i])
			}
		case command >= 0:
			c := commands[command]
			flags, commands, placeholders = slices.Concat(flags, c.Flags), c.Subcommands, strings.Fields(c.ArgsUsage)
		case len(placeholders) > 0:
			if appdoc.IsPath(strings.Trim(placeholders[0], "[].")) {
				args[i], err = userpath.Expand(word)
			}
			if commands = nil; !strings.Contains(placeholders[0], "...") {
				placeholders = placeholders[1:]
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return args, nil
}

// findFlag returns the last flag with a name, if it takes a value.
func findFlag(flags []cli.Flag, name string) cli.DocGenerationFlag {
	for _, f := range slices.Backward(flags) {
		if slices.Contains(f.Names(), name) {
			if documented, ok := f.(cli.DocGenerationFlag); ok && documented.TakesValue() {
				return documented
			}
			break
		}
	}
	return nil
}

func normalize(f cli.DocGenerationFlag, name, value string) (result string, err error) {
	result = value
	switch f.(type) {
	case *cli.IntFlag, *cli.IntSliceFlag, *cli.Int64Flag, *cli.UintFlag, *cli.Uint64Flag:
		result, err = decimal(value, `^([+-]?)0*(\d+)$`, "use a whole decimal number")
	case *cli.Float64Flag:
		result, err = Decimal(value)
	default:
		if _, placeholder, ok := strings.Cut(f.GetUsage(), "`"); ok && appdoc.IsPath(strings.Split(placeholder, "`")[0]) {
			result, err = userpath.Expand(value)
		}
	}
	if err != nil {
		return "", &Error{Flag: f, Name: name, Value: value, Err: err}
	}
	return result, nil
}

// Error reports the invalid value of a flag.
type Error struct {
	Flag        cli.Flag
	Name, Value string // as the user wrote them
	Err         error
}

func (e *Error) Error() string {
	return fmt.Sprintf("invalid value '%s' for '%s': %v", e.Value, e.Name, e.Err)
}
func (e *Error) Unwrap() error { return e.Err }

// Decimal returns a number for strconv.ParseFloat. It refuses the other notations of Go, such as 0x10, 1_000 and Inf.
func Decimal(text string) (string, error) {
	return decimal(text, `^([+-]?)((?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)$`, "use a decimal number, such as 0.5")
}

// decimal returns the sign and the digits that a pattern captures.
func decimal(text, pattern, hint string) (string, error) {
	parts := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if parts == nil {
		return "", errors.New(hint)
	}
	return strings.TrimPrefix(parts[1], "+") + parts[2], nil
}
