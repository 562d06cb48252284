package describe

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/mattn/go-shellwords"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe/internal/expand"
)

const (
	// testsDriver is the name of the command after --.
	testsDriver = "tests"
	// testsTimeout only ends a command that hangs.
	testsTimeout = 30 * time.Minute
)

// addTestCommand turns the command after -- into a driver. The command comes as two settings, and so reaches stored campaigns,
// reproducers and workers like any var, without its credentials.
func addTestCommand(d *Definition, set map[string]string) {
	folder, isGiven := set[system.TestFolder]
	if _, isOwnVar := d.Vars[system.TestFolder]; !isGiven || isOwnVar {
		return
	}
	d.hasTestCommand = true
	d.Vars = withEntry(d.Vars, system.TestFolder, param{Default: &folder, Help: "the folder of the command after --, from that of the description"})
	d.Vars[system.TestCommand] = param{Default: new(set[system.TestCommand]), Help: "the command after --"}
	d.Drivers = withEntry(d.Drivers, testsDriver, &testDriver{Operation: Operation{Command: "true", Timeout: testsTimeout}})
}

func withEntry[V any](m map[string]V, key string, value V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, m)
	all[key] = value
	return all
}

// ownDrivers returns the names of the drivers that the file has.
func (d *Definition) ownDrivers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.Drivers)), func(name string) bool { return name == testsDriver && d.hasTestCommand })
}

// sweptDrivers returns those whose calls can get faults. Drivers with "when" say themselves when they must pass.
func (d *Definition) sweptDrivers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.Drivers)), func(name string) bool { return d.Drivers[name].When != "" || d.Attach != nil })
}

// testCommand is the command after --.
type testCommand struct {
	words, folder string
	isBeside      bool // the description has a load of its own for the cycles that do not sweep calls
}

// testCommandOf returns nil if there is none.
func testCommandOf(d *Definition) *testCommand {
	if !d.hasTestCommand {
		return nil
	}
	return &testCommand{
		words: d.Vars[system.TestCommand].value(), folder: filepath.Join(d.folder, d.Vars[system.TestFolder].value()),
		isBeside: d.Attach == nil && (!d.hasOnlyDrivers() || len(d.Drivers) > 1),
	}
}

// asTestCommand replaces a command by that after --, with the variables that the command of chaosctl up gets.
func (d driverRunner) asTestCommand(cmd *exec.Cmd, n cluster.NodeConfig) error {
	tests := d.requests.tests
	words, err := shellwords.Parse(tests.words)
	if err != nil || len(words) == 0 {
		return fmt.Errorf("the setting %s must be a command, quoted as for a shell", system.TestCommand)
	}
	cmd.Path = words[0]
	if filepath.Base(words[0]) == words[0] {
		cmd.Path, err = exec.LookPath(words[0])
	}
	cmd.Args = words
	cmd.Dir = tests.folder
	endpoints := make([]cluster.Endpoint, len(n.Addresses))
	for i := range endpoints {
		address := d.topology.address(n, i)
		endpoints[i] = cluster.Endpoint{
			Role: d.topology.roles.Of(i).Name, Host: expand.HostOf(address), Port: d.topology.portAt(i, address), Address: address,
		}
	}
	described, describedErr := suiteProvider(d).SuiteVariables(n)
	cmd.Env = slices.Concat(cmd.Env, []string{"PWD=" + tests.folder}, cluster.EndpointVariables(endpoints, n.Index), described)
	return errors.Join(err, describedErr)
}
