package describe

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/input/envfile"
	"chaosctl/internal/stdlib/each"
)

// readEnvFiles reads them at each parse, so that no campaign stores their values. The results of a stored campaign can be read
// without them, so there only the start of its nodes fails.
func readEnvFiles(d *Definition, m *mistakes, isStored bool) {
	for path, n := range sectionsOf(d) {
		entries, err := envfile.Entries(each.Map(n.EnvFile, func(name string) string { return envfile.Path(d.folder, name) }))
		n.fileEnv = slices.DeleteFunc(entries, func(entry string) bool {
			name, _, _ := strings.Cut(entry, "=")
			_, isReplaced := n.Env[name]
			return isReplaced
		})
		if err != nil && isStored {
			n.fileEnvErr = fmt.Errorf("%v: %s.env_file: %w", m.position(path+".env_file"), path, err)
		} else if err != nil {
			m.add(path+".env_file", "%w", err)
		}
	}
}
