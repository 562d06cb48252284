package cli

import "syscall"

// ErrorHelp explains a stable error code in docs/reference/errors.md. Its texts are Markdown.
type ErrorHelp struct {
	Code     string
	Statuses []int
	Cause    string
	Remedy   string
}

// InputErrors lists the errors in what the user has asked for.
func InputErrors() []ErrorHelp {
	return []ErrorHelp{{
		Code: codeUsage, Statuses: []int{exitUsage},
		Cause:  "A command, a flag or an input file, such as a description, is invalid.",
		Remedy: "Correct the flag or the key that the message names. `chaosctl help COMMAND` lists the flags.",
	}, {
		Code: codeUnknownFault, Statuses: []int{exitUsage},
		Cause:  "No fault has this name.",
		Remedy: "`chaosctl faults` lists the names. For a fault of your own, add `--fault-file` or `--plugins`.",
	}, {
		Code: codeBadParameter, Statuses: []int{exitUsage},
		Cause:  "A fault or schedule cannot be parsed, has an invalid parameter, or combines faults that exclude each other.",
		Remedy: "Look up the [parameters](faults.md), and quote the fault for the shell: `--fault 'partition(for=2s)'`.",
	}, {
		Code: codeNoRun, Statuses: []int{exitUsage, exitInconclusive},
		Cause:  "The campaign, cycle or history does not exist (status 2), or its files cannot be read (status 3).",
		Remedy: "Name the folder that the result prints under `Files`, such as `runs/nightly`. If it is a copy, copy all of it again.",
	}}
}

// HostErrors lists the errors about something that a campaign needs.
func HostErrors() []ErrorHelp {
	return []ErrorHelp{{
		Code: codeFaultRefused, Statuses: []int{exitRefused},
		Cause:  "The fault needs a privilege, program or feature that the host, the lab or the service lacks.",
		Remedy: "Provide what the message names, or choose another fault. `chaosctl doctor` shows which faults work here.",
	}, {
		Code: codeNoSandbox, Statuses: []int{exitRefused},
		Cause:  "The command needs a [sandbox](labs.md), but the host forbids its namespaces.",
		Remedy: "Run as root, or allow user namespaces. Start a container with `--privileged`.",
	}, {
		Code: codeNoLab, Statuses: []int{exitRefused},
		Cause:  "The lab cannot run or reach the nodes. For example, the login to a [host](../guides/several-machines.md#run-the-nodes-on-other-hosts) failed. Without a sandbox, the service may be unable to share the network, or its port may be taken.",
		Remedy: "Correct what the message names. `chaosctl doctor --hosts a,b,c` tries remote hosts without your service.",
	}, {
		Code: codeNoBinary, Statuses: []int{exitRefused},
		Cause:  "The program of the service is missing or cannot run, or its [image](containers.md) cannot be fetched or used.",
		Remedy: "Build or install the program, or name it with `--bin`. For an image, check its name and your login to the registry.",
	}, {
		Code: codePlugin, Statuses: []int{exitRefused},
		Cause:  "A [plug-in](plugins.md) cannot be started, or describes itself incorrectly.",
		Remedy: "Correct or remove the file that the message names. `chaosctl help plugin` shows how to test it alone.",
	}, {
		Code: codeNoDatabase, Statuses: []int{exitRefused},
		Cause:  "The release test cannot use the PostgreSQL database of `--postgres`.",
		Remedy: "Start the server, and try the URL with `psql`.",
	}, {
		Code: codeEngine, Statuses: []int{exitRefused},
		Cause:  "The [engine](../guides/several-machines.md#spread-the-cycles-over-workers) that connects the workers cannot be started or reached, or refuses the login.",
		Remedy: "Check that it runs at the URL of `--engine`, and check the password, token or certificates.",
	}, {
		Code: codeOutput, Statuses: []int{exitInconclusive, exitRefused},
		Cause:  "Results could not be written (status 3), or their folder or the address of the live page cannot be used, or `crash-points` cannot copy the current folder (status 4).",
		Remedy: "Free disk space or correct the permissions. Otherwise choose another `--out`, `--id` or address.",
	}, {
		Code: codeLocked, Statuses: []int{exitRefused},
		Cause:  "Another chaosctl is using the output folder.",
		Remedy: "Wait until it ends, or give each campaign its own `--out`. The lock ends with its process, so delete no file.",
	}, {
		Code: codeUnconfirmed, Statuses: []int{exitRefused},
		Cause:  "Faults on an [existing service](../guides/existing-services.md) need your consent, and chaosctl did not get it.",
		Remedy: "Read what `--dry-run` prints. Then confirm in a terminal, or add `--yes`.",
	}}
}

// CampaignErrors lists the errors that end a campaign early.
func CampaignErrors() []ErrorHelp {
	return []ErrorHelp{{
		Code: codeNotReady, Statuses: []int{exitInconclusive},
		Cause:  "The first cluster did not start, or acknowledged no write in time. No fault was injected yet.",
		Remedy: "Run `chaosctl check-system FILE`, and read the node's log. Check its address and port, or raise `ready_timeout`.",
	}, {
		Code: codeNotReached, Statuses: []int{exitInconclusive},
		Cause:  "The command of `chaosctl up` has started faults and succeeded, but has never connected to a node. It may use another server.",
		Remedy: "[Give it the address](up.md#the-command) of the node.",
	}, {
		Code: codeWriteRefused, Statuses: []int{exitInconclusive},
		Cause:  "The service started, but refused the writes of the warm-up.",
		Remedy: "`chaosctl check-system FILE` shows the response. Correct the request or its credentials in the description.",
	}, {
		Code: codeUnhealthy, Statuses: []int{exitInconclusive, exitRefused},
		Cause:  "An [existing service](../guides/existing-services.md) was unhealthy during the campaign (status 3) or before it (status 4).",
		Remedy: "Repair the node that the message names. If an earlier campaign was killed, run `chaosctl heal` first.",
	}, {
		Code: codeHarness, Statuses: []int{exitInconclusive},
		Cause:  "The host or chaosctl failed in a way that has no other code. This is not a verdict about the service.",
		Remedy: "Check free memory and disk space, and run `chaosctl doctor`. If it recurs, report it with the output of `chaosctl version`.",
	}, {
		Code: codeUnhealed, Statuses: []int{exitUnhealed},
		Cause:  "chaosctl could not prove that a fault has ended. It may still be active, or a node may still be down.",
		Remedy: "For other hosts or an existing service, run [`chaosctl heal`](commands.md#heal). For a fault of your own, check how it heals.",
	}, {
		Code: codeInterrupted, Statuses: []int{signalStatus(syscall.SIGHUP), signalStatus(syscall.SIGINT), signalStatus(syscall.SIGTERM)},
		Cause:  "SIGHUP, SIGINT or SIGTERM stopped the command, as after Ctrl-C or at the time limit of a CI job.",
		Remedy: "Continue a campaign with `chaosctl run --resume runs/ID`. In CI, keep `--for` well below the limit of the job.",
	}}
}
