package describe

import (
	"cmp"
	_ "embed"
	"fmt"
	"path/filepath"
	"strings"

	"chaosctl/describe/internal/compose"
)

//go:embed template_compose.yaml
var composeTemplate string

// ComposeText returns a definition for the services of a Compose file, with guessed roles. If the file has keys that campaigns refuse,
// the text comes with an error that names them.
func (e Example) ComposeText(file string) (text string, err error) {
	folder, _ := filepath.Abs(filepath.Dir(e.File)) // Load reports a missing working directory
	file, _ = filepath.Abs(file)
	file, _ = filepath.Rel(folder, file)
	p, refused := compose.Load(compose.Options{Folder: folder, Files: []string{file}})
	if p == nil || len(p.Services) == 0 {
		return "", refused
	}
	jobs, services := guessJobs(p)
	holding := guessHolder(p, services)
	serving := guessFrontEnd(p, services, holding)
	var roles []string
	for _, s := range services {
		port := ""
		if serving.includes(s) && len(s.Ports) != 1 {
			port = fmt.Sprint(", port: ", cmp.Or(guessPort(s), e.Port))
		}
		roles = append(roles, fmt.Sprintf("%s: {serves: %t, holds_data: %t%s} # %s; %s", s.Name, serving.includes(s), holding.includes(s), port,
			serving.explain(s, "serves", "does not serve"), holding.explain(s, "holds the data", "holds no data")))
	}
	text, err = fillTemplate(composeTemplate, map[string]any{
		"Name": p.Name, "File": e.File, "Compose": file, "Jobs": strings.Join(jobs, ", "), "Roles": roles,
	})
	return text, cmp.Or(err, refused)
}
