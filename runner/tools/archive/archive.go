// Package archive packs a failure for a maintainer of its service: a report, the reproducer, the description with its scripts, and the
// logs. It redacts every text, and follows no link out of a folder.
package archive

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/reports"
	"chaosctl/reports/timeline"
	"chaosctl/runner/campaign"
	"chaosctl/runner/reproducer"
)

// The files of an archive, within its one folder.
const (
	reportFile     = "report.md"
	ReproducerFile = "reproducer.yaml"
)

// Archive is a list of files that is ready to be written.
type Archive struct {
	Name    string // of its folder
	Entries []Entry
	LeftOut []LeftOut

	Reproducer reproducer.File // with the paths of the archive

	redaction *redaction
	private   []string // the credentials of the files that are left out
	size      int64    // of the files of the service
}

// Entry is a file, a folder or a link.
type Entry struct {
	Name       string
	Size       int64
	IsRedacted bool
	Suspects   []Suspect

	mode    fs.FileMode
	content []byte // of a file that can be redacted
	link    string
	root    string   // the folder of a file that is copied as it is
	source  string   // within root
	extents []extent // nil unless the file is sparse
}

// IsFile reports whether the entry is no folder.
func (e Entry) IsFile() bool { return !e.mode.IsDir() }

// LeftOut is a file that the service names and the archive lacks.
type LeftOut struct{ Name, Reason string }

// New selects the files of a failure. Its data folders cannot be redacted, so the caller must ask for them.
func New(f *campaign.Failure, withData bool) (*Archive, error) {
	p := f.Plan
	a := &Archive{Name: strings.TrimSuffix(filepath.Base(f.File.Path), reproducer.Extension), Reproducer: f.File}
	if err := a.addService(p); err != nil {
		return nil, err
	}
	cycle := reports.CycleFolder(p.Dir, f.Example().FaultSpec, f.Example().Cycle)
	if err := a.addLogs(p.Dir, cycle); err != nil {
		return nil, err
	}
	a.redaction = newRedaction(p, a.Entries, a.private)
	a.redactEntries()
	a.updateHashes()
	redacted := a.redaction.reproducer(a.Reproducer)
	if redacted.Title != f.File.Title || redacted.Signature != f.File.Signature { // the name has their words
		a.Name = "failure"
	}
	text, err := redacted.Text()
	if err != nil {
		return nil, err
	}
	a.addOwnFile(ReproducerFile, text)
	if withData {
		err = a.addData(p.Dir, cycle)
	}
	return a, err
}

// AddReport adds the report, which lists the other entries.
func (a *Archive) AddReport(markdown string) { a.addOwnFile(reportFile, markdown) }

// ownWords matches the names of credentials that the report and the reproducer use in another sense.
var ownWords = regexp.MustCompile(`(?m)^[|*\- ]*[Ss]ignature\b|\bpass\b|^ *(packed|left out)  .*|The commands lack the secrets`)

func (a *Archive) addOwnFile(name, text string) {
	e := Entry{Name: name, Size: int64(len(text)), mode: 0o644, content: []byte(text)}
	e.Suspects = a.redaction.suspects(ownWords.ReplaceAllLiteralString(text, ""), secret.Prose)
	a.Entries = slices.Insert(a.Entries, 0, e)
}

// Redact returns a text of the report without credentials.
func (a *Archive) Redact(text string) string { return a.redaction.text(text, secret.Prose) }

// RedactTimeline must precede its printing, which cuts long lines. The rest of a credential that is cut could not be recognized.
func (a *Archive) RedactTimeline(t timeline.Timeline) timeline.Timeline {
	return secret.AllFields(a.redaction.inProse, t)
}

// addService also gives the reproducer the paths of the archive. A program from --bin stays out, so only its name remains.
func (a *Archive) addService(p *campaign.Plan) (err error) {
	system := &a.Reproducer.System
	sources := p.PrivateFiles()
	public := p.Public()
	if description := campaign.DescriptionPath(p); description != "" {
		s := &scripts{archive: a, prefix: "service", secrets: sources}
		if p.Service.Regressions != "" {
			s.folders = append(s.folders, p.Service.Regressions)
		}
		words := slices.Concat(slices.Sorted(maps.Values(system.Set)), slices.Sorted(maps.Values(system.SetPaths)))
		if system.Description.Path, err = s.add(description, public.Definition, words); err != nil {
			return err
		}
	}
	system.FaultFiles = make([]reproducer.Reference, len(p.FaultFiles))
	for i, file := range public.FaultFiles {
		s := &scripts{archive: a, prefix: fmt.Sprint("faults-", i+1), secrets: sources}
		if system.FaultFiles[i].Path, err = s.add(filepath.Join(file.Folder, filepath.Base(file.Name)), file.Text, nil); err != nil {
			return err
		}
	}
	for _, program := range []*reproducer.Reference{&system.Program, &system.NextProgram} {
		if program.Path != "" {
			program.Path = filepath.Base(program.Path)
		}
	}
	return nil
}

// updateHashes keeps a replay from warning of a redacted file, and a reader from guessing a secret by its hash.
func (a *Archive) updateHashes() {
	references := []*reproducer.Reference{&a.Reproducer.System.Description}
	for i := range a.Reproducer.System.FaultFiles {
		references = append(references, &a.Reproducer.System.FaultFiles[i])
	}
	for _, r := range references {
		if i := slices.IndexFunc(a.Entries, func(e Entry) bool { return e.Name == r.Path }); i >= 0 {
			r.SHA256 = fmt.Sprintf("%x", sha256.Sum256(a.Entries[i].content))
		}
	}
}

func (a *Archive) addLogs(run, cycle string) error {
	if cycle == "" {
		return nil
	}
	dir := path.Join(reports.LogsFolder, cycle)
	entries, _ := os.ReadDir(filepath.Join(run, dir)) // not every cycle has logs
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			continue
		}
		text, err := readInRoot(run, path.Join(dir, entry.Name()))
		if err != nil {
			return fmt.Errorf("read a log: %w", err)
		}
		a.Entries = append(a.Entries, Entry{Name: path.Join(reports.LogsFolder, entry.Name()), mode: 0o644, content: text})
	}
	return nil
}

func (a *Archive) addData(run, cycle string) error {
	dir := path.Join(reports.NodeDataFolder, cycle)
	root, err := os.OpenRoot(run)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // it is only read
	if _, err := root.Lstat(dir); err != nil || cycle == "" {
		return ErrNoData
	}
	return fs.WalkDir(root.FS(), dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		inner := strings.TrimPrefix(name, dir)
		e := Entry{Name: reports.NodeDataFolder + inner, mode: info.Mode()}
		switch {
		case info.Mode().IsRegular():
			e.Size = info.Size()
			e.root = run
			e.source = name
			e.extents = extentsOf(root, name, e.Size)
		case info.Mode()&fs.ModeSymlink != 0:
			if e.link, err = root.Readlink(name); err != nil || !filepath.IsLocal(e.link) {
				a.LeftOut = append(a.LeftOut, LeftOut{e.Name, "a link that may lead out of its folder"})
				return err
			}
		}
		a.Entries = append(a.Entries, e)
		return nil
	})
}

// ErrNoData means that a campaign has kept no data folders of a cycle.
var ErrNoData = errors.New("the campaign has not kept the data of this cycle")
