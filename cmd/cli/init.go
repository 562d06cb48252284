package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"chaosctl/cluster/systems/examplestore"
	"chaosctl/describe"
)

const (
	flagFrom    = "from"
	flagCommand = "command"
	flagPort    = "port"

	defaultDefinition = "my-service.yaml"
	defaultPort       = 8080
)

func initCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:      "init",
		Usage:     "write a file that describes your own service, so that chaosctl can test it",
		ArgsUsage: "[FILE]",
		Description: `Without --from, it asks a few questions. Without --command, the file describes a small example store, so that you can
try it at once and then change it. With --plugin, it writes a fault plug-in instead, and the argument names the fault.

EXAMPLES
   chaosctl init
   chaosctl init --from compose.yaml
   chaosctl init --from client db.yaml
   chaosctl init --from http --command 'python3 kv.py {{.Address}} {{.Dir}} {{.Peers}}' kv.yaml
   chaosctl check-system kv.yaml
   chaosctl init --plugin shell freeze`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagFrom, Usage: "describe a service that clients use by `PROTOCOL`: http, command, or client for a client library in Python; or name a Compose file"},
			&cli.StringFlag{Name: flagCommand, DefaultText: "an example store", Usage: "start a node with `COMMAND`"},
			&cli.IntFlag{Name: flagPort, Value: defaultPort, Usage: "reach each node at `PORT`"},
			&cli.StringFlag{Name: flagPlugin, Usage: "write a fault plug-in in `LANGUAGE`: python, shell or go"},
		},
		Before: argumentCount(0, 1, "one file"),
		Action: env.initDefinition,
	}
}

func (env Env) initDefinition(c *cli.Context) error {
	if c.IsSet(flagPlugin) {
		return env.initPlugin(c)
	}
	e := describe.Example{Protocol: c.String(flagFrom), File: defaultDefinition, Command: c.String(flagCommand), Port: c.Int(flagPort)}
	if c.Args().Present() {
		e.File = c.Args().First()
	}
	if e.Protocol == "" {
		if err := env.askAbout(&e); err != nil {
			return err
		}
	}
	if strings.ContainsAny(e.Protocol, "./") {
		return env.initFromCompose(c, e)
	}
	if e.Protocol != describe.HTTP && e.Protocol != describe.Commands && e.Protocol != describe.Client {
		return usageError("--%s: %q must be %s, %s or %s, or the path of a Compose file",
			flagFrom, e.Protocol, describe.HTTP, describe.Commands, describe.Client)
	}
	e.Name = strings.TrimSuffix(filepath.Base(e.File), filepath.Ext(e.File))
	if e.Command == "" {
		e.Command, e.HasHealth = env.Executable+" "+examplestore.Program().Name+" {{.Address}} {{.Dir}} {{.Peers}}", true
	}
	text, err := e.Text()
	if err != nil {
		return usageError("%w", err)
	}
	if err := writeNew(e.File, text); err != nil {
		return err
	}
	written := e.File + ". Change it"
	if e.Protocol == describe.Client {
		path, program := e.ClientProgram()
		if err := writeNew(path, program); err != nil {
			_ = os.Remove(e.File) // it is new, and useless without its client
			return err
		}
		written = e.File + " and " + path + ". Change them"
	}
	_, err = fmt.Fprintf(env.Stdout, "Wrote %s to fit your service, then run: chaosctl check-system %s\n", written, e.File)
	return outputError(err)
}

func writeNew(path, text string) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644) //nolint:gosec // the user chooses the path
	if errors.Is(err, fs.ErrExist) {
		return usageError("%s exists: give the name of another file", path)
	}
	if err != nil {
		return outputError(err)
	}
	_, err = file.WriteString(text)
	return outputError(errors.Join(err, file.Close()))
}

// askAbout asks the user about the service.
func (env Env) askAbout(e *describe.Example) error {
	terminal, ok := env.Stdin.(*os.File)
	if !ok || !term.IsTerminal(int(terminal.Fd())) {
		return usageError("give --%s http, command or client: questions need a terminal", flagFrom)
	}
	answers := bufio.NewScanner(terminal)
	ask := func(question, byDefault string) string {
		fmt.Fprintf(env.Stderr, "%s [%s]: ", question, byDefault)
		if answers.Scan() && strings.TrimSpace(answers.Text()) != "" {
			return strings.TrimSpace(answers.Text())
		}
		return byDefault
	}
	e.Protocol = ask("How do clients use your service: http, command, or client for a client library in Python?", describe.HTTP)
	e.Command = ask("Which command starts a node? {{.Address}}, {{.Dir}} and {{.Peers}} stand for its host and port, its data folder and the other nodes", "an example store")
	if e.Command == "an example store" {
		e.Command = ""
	}
	port, err := strconv.Atoi(ask("At which port do clients reach it?", strconv.Itoa(defaultPort)))
	if err != nil {
		return usageError("the port must be a number")
	}
	e.Port = port
	return nil
}
