package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"chaosctl/describe"
	"chaosctl/internal/stdlib/joined"
)

// initApplication takes the files of the project from --from, or else from the folder of the description.
func (env Env) initApplication(c *cli.Context, e describe.Example) error {
	project := describe.FindProject(filepath.Dir(e.File))
	from := c.String(flagFrom)
	switch {
	case isEnvFile(from):
		project = describe.Project{EnvFile: from}
	case from != "":
		project.ComposeFile = from
	}
	namesComposeFile := from != "" && !isEnvFile(from)
	if e.Command == "" && (namesComposeFile || project.StartsApplication()) {
		text, refused := e.ComposeText(project.ComposeFile)
		return env.writeApplication(e.File, text, refused)
	}
	if !c.IsSet(flagPort) {
		e.Port = cmp.Or(project.Port(), e.Port)
	}
	if from == "" && e.Command == "" {
		if err := env.askAbout(&e); err != nil {
			return err
		}
	}
	isExample := e.Command == ""
	e.Command = cmp.Or(e.Command, env.exampleStore())
	text, err := e.ApplicationText(project, isExample)
	return env.writeApplication(e.File, text, err)
}

// isEnvFile reports whether a path is like .env, .env.test or prod.env, and not like compose.env.yaml.
func isEnvFile(path string) bool {
	parts := strings.Split(filepath.Base(path), ".")
	isYAML := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(path))
	return slices.Contains(parts, "env") && !isYAML
}

// writeApplication also writes the description of a Compose file with refused keys, because the user resolves those there.
func (env Env) writeApplication(path, text string, mistakes error) error {
	mistakes = joined.Map(mistakes, func(err error) error { return usageError("%w", err) })
	if text == "" {
		return mistakes
	}
	if err := writeNew(path, text); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(env.Stdout, "Wrote %s. Follow its three steps, then run: chaosctl check-system %[1]s\n", path); err != nil {
		return outputError(err)
	}
	return mistakes
}

// askAbout asks for the command and the port, if there is a terminal.
func (env Env) askAbout(e *describe.Example) (err error) {
	terminal, ok := env.Stdin.(*os.File)
	if !ok || !term.IsTerminal(int(terminal.Fd())) {
		return nil
	}
	answers := bufio.NewScanner(terminal)
	ask := func(question, byDefault string) string {
		fmt.Fprintf(env.Stderr, "%s [%s]: ", question, byDefault)
		answers.Scan() // the end of the input keeps the default
		return strings.TrimSpace(answers.Text())
	}
	e.Command = ask("Which command starts your application?", "an example store")
	port := strconv.Itoa(e.Port)
	e.Port, err = strconv.Atoi(cmp.Or(ask("At which port do clients reach it?", port), port))
	if err != nil {
		return usageError("the port must be a number")
	}
	return nil
}
