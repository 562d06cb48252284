package filecall

import "chaosctl/internal/files/nodepath"

// AnyFile is the pattern that matches every file.
const AnyFile = "*"

// Files selects files of a node.
type Files struct {
	Pattern string // of path.Match, for their name or for the end of their path
	IsExact bool   // it must be the Pattern of their path
}

// Find returns the first file of a call that is selected, relative to the node's directory or to the mount of its container. Lines
// of a text log count only if the pattern names it.
func (d *Decoder) Find(wanted Files, c Call) (file string, ok bool) {
	paths := c.Paths
	if wanted.IsExact && c.Name == Rename { // a profile has its old name, and another rename may give a file that name
		paths = paths[:min(1, len(paths))]
	}
	for _, path := range paths {
		name, _ := nodepath.Below(d.Dir(), path)
		isLogLine := wanted.Pattern == AnyFile && (c.Name == Write || c.Name == Send) && d.Logs.Contains(d.Dir(), path)
		if !matches(wanted.Pattern, name) || isLogLine {
			continue
		}
		if file = nodepath.InMount(name); !wanted.IsExact || Pattern(file) == wanted.Pattern {
			return file, true
		}
	}
	return "", false
}
