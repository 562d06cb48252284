package request

import (
	"maps"
	"regexp"
	"strconv"

	"chaosctl/cluster/custom/internal/expand"
)

// clientField finds {{.Client}}. Only requests have a client, so its number travels among the parameters, whose own names are lower case.
var clientField = regexp.MustCompile(`(\{\{(?:[^}]*[^}\w])?)\.Client\b`)

func resolveClient(text string) string {
	for clientField.MatchString(text) { // an action may have several
		text = clientField.ReplaceAllString(text, "${1}.Params.Client")
	}
	return text
}

// ParseTemplate parses a text that may use {{.Client}}.
func ParseTemplate(text string) expand.Template { return expand.Parse(resolveClient(text)) }

// WithClient returns the variables with the number of a client.
func WithClient(v expand.Variables, number int) expand.Variables {
	params := map[string]string{}
	maps.Copy(params, v.Params)
	params["Client"] = strconv.Itoa(number)
	v.Params = params
	return v
}
