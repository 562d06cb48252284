package main

import (
	"strconv"
	"strings"

	"chaosctl/cmd/cli"
	"chaosctl/internal/stdlib/each"
)

func errorsPage() string {
	p := newPage("Error codes")
	p.blockf("This page is generated from the code. Every error of chaosctl ends with a code, such as `(E_LOCKED)`.\n" +
		"Scripts can rely on the codes, but messages may change. With `--output json`, errors are one object on stderr:")
	p.blockf("```json\n%s\n```", `{"exit_status": 4, "errors": [{"code": "E_LOCKED", "message": "…"}]}`)
	p.blockf("A verdict is not an error: a failed campaign has [exit status](../guides/campaigns.md#exit-status) 1, and no code.")
	p.errors("The input is invalid", cli.InputErrors())
	p.errors("Something is missing", cli.HostErrors())
	p.errors("The campaign ended early", cli.CampaignErrors())
	return p.String()
}

func (p *page) errors(title string, all []cli.ErrorHelp) {
	p.blockf("## %s", title)
	for _, e := range all {
		statuses := strings.Join(each.Map(e.Statuses, strconv.Itoa), " or ")
		p.blockf("### %s\n\n- Exit status: %s\n- Cause: %s\n- Remedy: %s", e.Code, statuses, e.Cause, e.Remedy)
	}
}
