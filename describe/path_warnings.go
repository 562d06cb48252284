package describe

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/metrics/history"
)

// PathWarnings returns the arguments in a description or fault file that look like plain words, but become the paths of files in its
// folder. The values of set replace the defaults of vars.
func PathWarnings(text, folder string, set map[string]string) []error {
	d := &Definition{}
	m, err := decodeFile(text, d, "")
	if err != nil {
		return nil
	}
	v := expand.Variables{Fields: expand.Fields{Name: history.NodeName(0), Vars: map[string]string{}}}
	maps.Copy(v.Vars, valuesOf(d.Vars))
	maps.Copy(v.Vars, set)
	l := &launcher{folder: folder}
	for key, command := range hostCommands(d) {
		command = maskUnknownActions(command, v)
		written, _ := expand.Words(command, v) // Parse reports mistakes
		passed, _ := l.words(command, v)
		for i := 1; i < len(passed); i++ {
			word := written[i]
			// The second app.py in "python3 app.py --name app.py" is hardly meant as a file.
			looksLikeFile := strings.Contains(word, "/") || filepath.Ext(word) != "" && !slices.Contains(passed[:i], passed[i])
			if passed[i] != word && !looksLikeFile {
				m.add(key, "the argument %q becomes the path %s, because that file exists: write ./%[1]s for the file; "+
					"for the word, write --OPTION=%[1]s or move the file", word, passed[i])
			}
		}
	}
	return m.sorted()
}

// hostCommands returns the commands that run outside containers, by their keys.
func hostCommands(d *Definition) map[string]string {
	commands := map[string]string{"version": d.Version}
	if d.Client != nil {
		commands["client.command"] = d.Client.Command
	}
	compiled := compileRequests(d)
	all := compiled.all
	hasHostNodes := false
	for path, n := range sectionsOf(d) {
		if n.Image == "" && d.Compose == nil {
			commands[path+".command"] = n.Command
			hasHostNodes = true
			continue
		}
		all = slices.DeleteFunc(all, func(r *request.Request) bool {
			return r.RunsOnNode() && slices.Contains(compiled.starts[path].all(), r)
		})
	}
	for _, r := range all {
		if hasHostNodes || !r.RunsOnNode() {
			commands[r.Path()+".command"] = r.Spec().Command
		}
	}
	return commands
}

// maskUnknownActions replaces the actions of a template whose results are known only in a cycle.
func maskUnknownActions(command string, v expand.Variables) string {
	return regexp.MustCompile(`(?s){{.*?}}`).ReplaceAllStringFunc(command, func(action string) string {
		isFixed := strings.Contains(action, ".Vars") || strings.Contains(action, ".Name")
		if _, err := expand.Text(action, v); err == nil && isFixed {
			return action
		}
		return "*"
	})
}
