// Package cli is the command line of chaosctl: flags, output and exit statuses.
package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"

	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/cli/argorder"
	"chaosctl/internal/cli/flagvalue"
	"chaosctl/internal/cli/termtext"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// Env gives commands access to streams, environment variables, signals and the clock.
type Env struct {
	Registry   runner.Registry
	Args       []string // Args[0] is the program's name
	Stdin      io.Reader
	Stdout     io.Writer // results
	Stderr     io.Writer // progress and errors
	Getenv     func(string) string
	Executable string           // this program, which also runs the shards
	Signals    <-chan os.Signal // the first ends a campaign in good order, the second at once
	StdinTTY   bool             // stdin is a terminal
	StderrTTY  bool             // stderr is a terminal
	StdoutTTY  bool             // stdout is a terminal
	Now        func() time.Time

	plugins catalog.Plugins // set by withPlugins
}

// Main runs one command and returns the exit status of the process.
func Main(ctx context.Context, env Env) int {
	if len(env.Args) > 2 && env.Args[1] == appdoc.CompleteCommand {
		return exitStatus(failures(outputError(appdoc.PrintCompletions(env.Stdout, newApp(env), env.Args[2:], env.withFaultsOfArguments().flagValues))))
	}
	// Always, because sudo and containers drop the variables that reveal a CI runner.
	env.Stdout = &termtext.CIWriter{To: env.Stdout}
	env.Stderr = &termtext.CIWriter{To: env.Stderr}
	app := newApp(env)
	args, _ := argorder.FlagsFirst(app, env.Args)
	if len(args) > 2 && slices.ContainsFunc(ownArguments(args), isHelpFlag) {
		if c := app.Command(args[1]); c != nil && !c.Hidden {
			args = []string{args[0], args[1], "--help"} // the library would look for a topic with the name of another argument
		}
	}
	args, err := flagvalue.Normalize(app, args)
	if err != nil {
		err = explainValue(err)
	} else {
		err = app.RunContext(ctx, args)
	}
	all := failures(err)
	env.printErrors(all)
	return exitStatus(all)
}

// ownArguments leaves out what follows --, which may be another program's command line.
func ownArguments(args []string) []string {
	if end := slices.Index(args, "--"); end >= 0 {
		return args[:end]
	}
	return args
}

func isHelpFlag(arg string) bool { return arg == "--help" || arg == "-h" }

// printErrors prints one line per error, or one JSON object.
func (env Env) printErrors(all []*failure) {
	type problem struct {
		Code    string `json:"code"`
		Message string `json:"message"`
	}
	var problems []problem
	for _, f := range all {
		if f.err != nil {
			problems = append(problems, problem{f.code, f.Error()})
		}
	}
	if len(problems) == 0 {
		return
	}
	if env.wantsJSON() {
		_ = newJSONEncoder(env.Stderr).Encode(struct {
			Status int       `json:"exit_status"`
			Errors []problem `json:"errors"`
		}{exitStatus(all), problems})
		return
	}
	for _, p := range problems {
		fmt.Fprintf(env.Stderr, "error: %s (%s)\n", oneLine(p.Message), p.Code)
	}
}

// wantsJSON looks for --output in the arguments, because flags are unknown if parsing them failed.
func (env Env) wantsJSON() bool {
	for i, arg := range ownArguments(env.Args) {
		name, value, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if !strings.HasPrefix(arg, "-") || name != flagOutput {
			continue
		}
		if !hasValue && i+1 < len(env.Args) {
			value = env.Args[i+1]
		}
		if slices.Contains([]string{formatJSON, formatJSONL}, value) {
			return true
		}
	}
	return false
}

func oneLine(text string) string {
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	return termtext.Escape(strings.Map(withoutDirection, strings.Join(lines, " | ")))
}

// withoutDirection drops a character that reverses the rest of a line.
func withoutDirection(r rune) rune {
	if unicode.Is(unicode.Bidi_Control, r) {
		return -1
	}
	return r
}
