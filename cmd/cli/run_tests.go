package cli

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/system"
	"chaosctl/internal/input/userpath"
	"chaosctl/runner/campaign"
)

// onlyCommand allows no arguments but a command after --.
func (env Env) onlyCommand(c *cli.Context) error {
	if c.NArg() == max(0, len(env.Args)-len(ownArguments(env.Args))-1) {
		return nil
	}
	return noArguments(c)
}

// withTestCommand adds the command after -- to the settings of a request.
func withTestCommand(c *cli.Context, q campaign.Request) (campaign.Request, error) {
	if !c.Args().Present() {
		return q, nil
	}
	if !strings.ContainsAny(q.System, "./") {
		return q, usageError("a command after -- needs the description of its application, as in: chaosctl run --system app.yaml -- pytest")
	}
	if _, err := exec.LookPath(c.Args().First()); err != nil {
		return q, usageError("the command after -- cannot run: %v", err)
	}
	description, _ := userpath.Expand(q.System) // the plan reports a file that it cannot read
	description, _ = filepath.Abs(description)
	current, err := os.Getwd()
	if err != nil {
		return q, err
	}
	folder, _ := filepath.Rel(filepath.Dir(description), current) // both are absolute
	set := map[string]string{system.TestCommand: shellWords(c.Args().Slice()), system.TestFolder: folder}
	maps.Copy(set, q.Set)
	q.Set = set
	return q, nil
}
