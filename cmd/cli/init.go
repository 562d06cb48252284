package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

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
		Description: `By default, the file describes an application with one operation. Its other roles are the servers that the .env or the
Compose file beside it names. On a terminal, it asks for the command and the port. Without a command, it takes the services of the
Compose file, or else a small example store, so that you can try it at once and then change it. With --plugin, it writes a fault
plug-in instead, and the argument names the fault.

EXAMPLES
   chaosctl init
   chaosctl init --from .env --command 'node server.js' app.yaml
   chaosctl init --from compose.yaml
   chaosctl init --from client db.yaml
   chaosctl init --from http --command 'python3 kv.py {{.Address}} {{.Dir}} {{.Peers}}' kv.yaml
   chaosctl check-system kv.yaml
   chaosctl init --plugin shell freeze`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagFrom, Usage: "take the roles from `SOURCE`, an env file or a Compose file; for a key-value store, name its protocol: http, command, or client for a library in Python"},
			&cli.StringFlag{Name: flagCommand, DefaultText: "an example store", Usage: "start a node with `COMMAND`"},
			&cli.IntFlag{Name: flagPort, Value: defaultPort, DefaultText: "that of the env file, or 8080", Usage: "reach each node at `PORT`"},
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
	e.Name = strings.TrimSuffix(filepath.Base(e.File), filepath.Ext(e.File))
	if e.Protocol == "" || strings.ContainsAny(e.Protocol, "./") {
		return env.initApplication(c, e)
	}
	if e.Protocol != describe.HTTP && e.Protocol != describe.Commands && e.Protocol != describe.Client {
		return usageError("--%s: %q must be %s, %s or %s, or the path of an env file or a Compose file",
			flagFrom, e.Protocol, describe.HTTP, describe.Commands, describe.Client)
	}
	if e.Command == "" {
		e.Command = env.exampleStore()
		e.HasHealth = true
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

func (env Env) exampleStore() string {
	return env.Executable + " " + examplestore.Program().Name + " {{.Address}} {{.Dir}} {{.Peers}}"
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
