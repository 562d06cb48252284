// Package plugin turns programs into faults and checkers. A program named chaosctl-fault-NAME or chaosctl-check-NAME runs once per
// call. It gets a verb and one line of JSON, and answers with one line of JSON. See docs/reference/plugins.md for the protocol.
package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/input/textfile"
)

// The types of plug-ins, as in the names of their files.
const (
	Fault   = "fault"
	Checker = "check"
)

// Plugin is runner.Plugin. Find sets its type, name and path, and Describe sets the hash and the description.
type Plugin struct {
	Type        string
	Name        string
	Path        string
	SHA256      string
	Description json.RawMessage
	CrashAt     string
}

// String returns the name of the program.
func (p Plugin) String() string { return clean("chaosctl-" + p.Type + "-" + p.Name) }

// Error reports a plug-in that cannot be used. Its text is one line without control characters.
type Error struct {
	Plugin Plugin
	Err    error
}

func (e *Error) Error() string { return clean(fmt.Sprintf("plug-in %v: %v", e.Plugin, e.Err)) }
func (e *Error) Unwrap() error { return e.Err }

func (p Plugin) errorf(format string, args ...any) error {
	return &Error{p, fmt.Errorf(format, args...)}
}

var fileName = regexp.MustCompile(`^chaosctl-(fault|check)-([a-z][a-z0-9_-]{0,63})(\.py|\.sh)?$`)

// At returns the plug-in that the name of a file stands for.
func At(path string) (Plugin, error) {
	parts := fileName.FindStringSubmatch(filepath.Base(path))
	if parts == nil {
		return Plugin{}, fmt.Errorf("%q is not the name of a plug-in: use chaosctl-fault-NAME or chaosctl-check-NAME, "+
			"with a NAME of up to 64 lower-case letters, digits, _ and -", path)
	}
	absolute, err := filepath.Abs(path)
	return Plugin{Type: parts[1], Name: parts[2], Path: absolute}, err
}

// Find lists the plug-ins in folders, and runs none. Of several with one name, it returns the first. The second result has the
// files that are misnamed.
func Find(dirs []string) (found []Plugin, misnamed []error, err error) {
	for _, dir := range dirs {
		names, err := candidates(dir)
		if err != nil {
			return nil, nil, err
		}
		for _, name := range names {
			if p, err := At(filepath.Join(dir, name)); err != nil {
				misnamed = append(misnamed, err)
			} else if !slices.ContainsFunc(found, p.HasName) {
				found = append(found, p)
			}
		}
	}
	return found, misnamed, nil
}

// FindInPath is Find for the folders of the PATH. Like a shell, it skips files that are not executable. It also skips relative
// folders, because a command must not run programs that merely lie in the current one.
func FindInPath() []Plugin {
	var found []Plugin
	var seen []string
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if !filepath.IsAbs(dir) || slices.Contains(seen, dir) {
			continue
		}
		seen = append(seen, dir)
		all, _, _ := Find([]string{dir}) // a PATH often names folders that do not exist
		for _, p := range all {
			if p.checkExecutable() == nil && !slices.ContainsFunc(found, p.HasName) {
				found = append(found, p)
			}
		}
	}
	return found
}

// candidates reads only names, because folders such as /usr/bin are large.
func candidates(dir string) ([]string, error) {
	folder, err := os.Open(filepath.Clean(dir) + "/") // with the slash, a named pipe does not block
	if err != nil {
		return nil, fmt.Errorf("read the folder %q: %w", dir, cause(err))
	}
	defer folder.Close()
	names, err := folder.Readdirnames(-1)
	if err != nil {
		return nil, fmt.Errorf("read the folder %q: %w", dir, cause(err))
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return strings.HasSuffix(name, ".go") || !strings.HasPrefix(name, "chaosctl-fault-") && !strings.HasPrefix(name, "chaosctl-check-")
	})
	slices.Sort(names)
	return names, nil
}

// cause removes the operation and the path from an error of the file system.
func cause(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// HasName reports whether two plug-ins have the same type and name.
func (p Plugin) HasName(other Plugin) bool { return p.Type == other.Type && p.Name == other.Name }

func (p Plugin) checkExecutable() error {
	info, err := os.Stat(p.Path)
	switch {
	case err != nil:
		return p.errorf("cannot read %s: %w", p.Path, cause(err))
	case !info.Mode().IsRegular():
		return p.errorf("%s is not a file", p.Path)
	case info.Mode()&0o111 == 0:
		return p.errorf("%s is not executable: run chmod +x on it", p.Path)
	}
	if err := textfile.CheckScript(p.Path); err != nil {
		return p.errorf("%w", err)
	}
	return nil
}

func (p Plugin) hash() (string, error) {
	if err := p.checkExecutable(); err != nil {
		return "", err
	}
	file, err := filetree.DescribeFile(p.Path)
	if err != nil {
		return "", p.errorf("cannot read %s: %w", p.Path, cause(err))
	}
	return file.Hash, nil
}

// Verify returns an *Error if the program is missing, or has another hash.
func (p Plugin) Verify() error {
	sum, err := p.hash()
	if err == nil && sum != p.SHA256 {
		return p.errorf("%s has changed: its SHA-256 begins with %.12s, not %.12s", p.Path, sum, p.SHA256)
	}
	return err
}

// Describe runs the verb describe. It returns the plug-in with its hash and a valid description, or an *Error.
func (p Plugin) Describe(ctx context.Context) (_ Plugin, err error) {
	if p.SHA256, err = p.hash(); err != nil {
		return p, err
	}
	if err := p.call(ctx, supervise, request{Verb: verbDescribe}, &p.Description); err != nil {
		return p, err
	}
	if p.Type == Fault {
		_, err = p.Kind()
	} else {
		_, err = p.Checker()
	}
	return p, err
}

// maxDescribing is the number of plug-ins that describe themselves at a time.
const maxDescribing = 8

// DescribeAll returns the results of Describe for several plug-ins.
func DescribeAll(ctx context.Context, all []Plugin) (described []Plugin, errs []error) {
	described, errs = make([]Plugin, len(all)), make([]error, len(all))
	var group errgroup.Group
	group.SetLimit(maxDescribing)
	for i, p := range all {
		group.Go(func() error {
			described[i], errs[i] = p.Describe(ctx)
			return nil
		})
	}
	_ = group.Wait() // each has its own error
	return described, errs
}

// Differs returns the warning about a plug-in that has another hash than the one with which a campaign ran.
func Differs(found, stored Plugin) error {
	return found.errorf("%s differs from the one that the campaign ran with: its SHA-256 begins with %.12s, not %.12s",
		found.Path, found.SHA256, stored.SHA256)
}
