package cli

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
)

const (
	flagSet       = "set"
	flagFaultFile = "fault-file"
)

func faultFileFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: flagFaultFile, Usage: "add the faults that `FILE` describes; repeat the flag for more files"}
}

// withDescribedFaults gives a command that runs no campaign the faults of --system and --fault-file.
func withDescribedFaults(newCommand func(Env) *cli.Command) func(Env) *cli.Command {
	return func(env Env) *cli.Command {
		command := newCommand(env)
		command.Flags = append(command.Flags, faultFileFlag(), &cli.StringFlag{Name: flagSystem, Usage: "add the faults, roles and named ports of `SYSTEM`"})
		command.Action = func(c *cli.Context) (err error) {
			extended := env
			if extended.Registry, err = env.describedFaults(c.String(flagSystem), c.StringSlice(flagFaultFile)); err != nil {
				return err
			}
			return newCommand(extended).Action(c)
		}
		return command
	}
}

// describedFaults returns the registry with what files describe.
func (env Env) describedFaults(system string, faultFiles []string) (runner.Registry, error) {
	if system == "" && len(faultFiles) == 0 {
		return env.Registry, nil
	}
	c, r, err := campaign.Request{System: system, FaultFiles: faultFiles, Quorum: 1}.Describe(env.Registry)
	env.warn(catalog.Warnings(c))
	service, _ := r.System(c.System) // Describe has reported an unknown one
	r.Faults = r.FaultsFor(service)
	r.Labs = env.Registry.Labs // the doctor tries faults on idle processes, never on a service that runs already
	return r, err
}

// withFaultsOfArguments returns env with the faults of the files that an incomplete command line names, if they are valid.
func (env Env) withFaultsOfArguments() Env {
	values := map[string][]string{}
	words := slices.DeleteFunc(slices.Clone(env.Args), func(word string) bool { return word == "=" }) // Bash splits at it
	for i, word := range words[:len(words)-1] {
		name, value, hasValue := strings.Cut(word, "=")
		if !hasValue {
			value = words[i+1]
		}
		values[name] = append(values[name], value)
	}
	silent := env
	silent.Stderr = io.Discard // a warning would garble the command line
	if r, err := silent.describedFaults(cmp.Or(values["--"+flagSystem]...), values["--"+flagFaultFile]); err == nil {
		env.Registry.Faults = r.Faults
	}
	return env
}

func setFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: flagSet, KeepSpace: true, Usage: "change a setting of the system, such as one of the vars of its description, with `KEY=VALUE`; repeat the flag for more",
		Action: func(_ *cli.Context, pairs []string) error {
			for _, pair := range pairs {
				if !strings.Contains(pair, "=") {
					if end := strings.IndexAny(pair, ": "); end >= 0 { // a secret may follow
						pair = pair[:end+1] + "..."
					}
					return usageError("--%s: %q must be KEY=VALUE", flagSet, pair)
				}
			}
			return nil
		},
	}
}

// systemSettings returns the values of --set by key. The last one of a key counts.
func systemSettings(c *cli.Context) map[string]string {
	set := map[string]string{}
	for _, pair := range c.StringSlice(flagSet) {
		key, value, _ := strings.Cut(pair, "=")
		set[key] = value
	}
	return set
}
