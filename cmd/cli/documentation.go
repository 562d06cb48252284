package cli

import (
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/internal/cli/appdoc"
	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/metrics/history"
	"chaosctl/metrics/jepsen"
	"chaosctl/runner/campaign"
	"chaosctl/runner/fleet"
)

func manCommand(env Env) *cli.Command {
	return &cli.Command{
		Name: "man", Usage: "print the manual page",
		Action: func(*cli.Context) error {
			_, err := io.WriteString(env.Stdout, appdoc.ManualPage(newApp(env), buildinfo.Read().Version, manualSections()...))
			return outputError(err)
		},
	}
}

func manualSections() []appdoc.Section {
	return []appdoc.Section{
		{Title: "ENVIRONMENT", Items: []appdoc.Item{
			{Name: "NO_COLOR", Text: "any value: print no colors"},
			{Name: stepSummaryVariable, Text: "file to which run appends a summary in Markdown; GitHub Actions sets it"},
			{Name: fleet.PasswordVariable, Text: "password of the user in --engine"},
			{Name: fleet.TokenVariable, Text: "token for --engine"},
		}},
		{Title: "EXIT STATUS", Items: []appdoc.Item{
			{Name: "0", Text: "pass"},
			{Name: "1", Text: "fail: the system broke a guarantee"},
			{Name: "2", Text: "usage error"},
			{Name: "3", Text: "inconclusive, or an error of the host or of chaosctl"},
			{Name: "4", Text: "refused: this host cannot run the campaign"},
			{Name: "5", Text: "a fault may still be active"},
			{Name: "130, 143", Text: "interrupted by SIGINT or SIGTERM"},
		}},
	}
}

func completionsCommand(env Env) *cli.Command {
	shells := strings.Join(appdoc.Shells(), ", ")
	return &cli.Command{
		Name: "completions", Usage: "print a completion script: " + shells, ArgsUsage: "SHELL",
		Before: argumentCount(1, 1, "the name of a shell"),
		Action: func(c *cli.Context) error {
			script, ok := appdoc.CompletionScript(c.App.Name, c.Args().First())
			if !ok {
				return usageError("%q must be one of %s", c.Args().First(), shells)
			}
			_, err := io.WriteString(env.Stdout, script+"\n")
			return outputError(err)
		},
	}
}

// flagValues lists the valid values of a flag, for completions.
func (env Env) flagValues(command, flag string) []string {
	switch strings.TrimLeft(flag, "-") {
	case flagFault:
		return append(env.pluginFaultNames(), campaign.AllFaults, "none")
	case flagWorkload:
		return env.Registry.WorkloadNames()
	case flagGuarantees:
		return append(guarantee.Words(), "none")
	case flagIsolation:
		return []string{string(history.ReadCommitted), string(history.SnapshotIsolation), string(history.Serializable), string(history.StrictSerializable)}
	case flagModel:
		return []string{string(jepsen.ListAppend), string(jepsen.CASRegister)}
	case flagSystem:
		return env.Registry.SystemNames()
	case flagFormat:
		return exportFormats()
	case flagOutput:
		switch command {
		case "run":
			return []string{formatText, formatJSON, formatJSONL, formatJUnit}
		case "check", "release-test":
			return []string{formatText, formatJSON, formatJUnit}
		}
		return []string{formatText, formatJSON}
	}
	return nil
}
