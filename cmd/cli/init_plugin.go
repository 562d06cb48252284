package cli

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/faults/fault"
	"chaosctl/reports"
	"chaosctl/runner/plugin"
)

const (
	flagPlugin = "plugin"

	defaultPluginName = "freeze"
	faultPrefix       = "chaosctl-fault-"
)

// initPlugin writes a fault plug-in. The argument is its name, or the path of its program.
func (env Env) initPlugin(c *cli.Context) error {
	language := c.String(flagPlugin)
	source, ok := plugin.Template(language)
	if !ok {
		return usageError("--%s: %q must be one of %s", flagPlugin, language, strings.Join(plugin.Languages(), ", "))
	}
	if i := slices.IndexFunc(c.LocalFlagNames(), func(name string) bool { return name != flagPlugin }); i >= 0 {
		return usageError("--%s cannot be used with --%s", c.LocalFlagNames()[i], flagPlugin)
	}
	dir, name := filepath.Split(cmp.Or(c.Args().First(), defaultPluginName))
	name = cmp.Or(strings.TrimPrefix(name, faultPrefix), defaultPluginName)
	if err := checkFaultName(name, env.Registry.FaultNames()); err != nil {
		return usageError("%w", err)
	}
	dir = cmp.Or(dir, "./")
	program := dir + faultPrefix + name
	if _, err := os.Lstat(program); err == nil {
		return usageError("%s exists: give another name", program)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return outputError(err)
	}
	write := writeScript
	if language == "go" {
		write = writeGoProgram
	}
	done, err := write(c, program, source)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(env.Stdout, "%s\nThen run:\n  chaosctl plugin test %s\n  chaosctl run --plugins %s --fault %s --cycles 3\n",
		done, reports.ShellQuote(program), reports.ShellQuote(filepath.Clean(dir)), name)
	return outputError(err)
}

func checkFaultName(name string, taken []string) error {
	if slices.Contains(taken, name) {
		return fmt.Errorf("the fault %s is built in: give another name", name)
	}
	return fault.Kind{Spec: fault.Spec{Name: name}, New: func(*fault.Params) fault.Injector { return struct{ fault.Injector }{} }}.Validate()
}

func writeScript(_ *cli.Context, program, source string) (done string, err error) {
	if err := writeNew(program, source); err != nil {
		return "", err
	}
	return fmt.Sprintf("Wrote %s, which stops a node. Change it to inject your fault.", program), outputError(os.Chmod(program, 0o755)) //nolint:gosec // it is a program
}

// writeGoProgram also builds the program, if Go is installed.
func writeGoProgram(c *cli.Context, program, source string) (done string, err error) {
	if err := writeNew(program+".go", source); err != nil {
		return "", err
	}
	build := fmt.Sprintf("go build -o %s %s", reports.ShellQuote(program), reports.ShellQuote(program+".go"))
	if err := exec.CommandContext(c.Context, "go", "build", "-o", program, program+".go").Run(); err != nil { //nolint:gosec // the user chooses the path
		return fmt.Sprintf("Wrote %s.go, which stops a node, but could not build it (%v). Build it with: %s", program, err, build), nil
	}
	return fmt.Sprintf("Wrote and built %s.go, which stops a node. Change it to inject your fault, and build it with: %s", program, build), nil
}
