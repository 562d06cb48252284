package campaign

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
)

// fingerprint hashes what makes up the service of a plan, apart from its inputs that are no code. It needs the result of Preflight.
func fingerprint(p *Plan) string {
	parts := []string{p.Service.Name, p.Version, p.Definition, p.Compose, p.Upgrade.To}
	settings := publicSettings(p)
	for _, s := range p.Service.Settings {
		if value, isPublic := settings[s.Name]; isPublic {
			parts = append(parts, s.Name+"="+value)
		}
	}
	return hashWithCode(p, p.Definition, parts)
}

// partFingerprints is fingerprint for each of the descriptionParts.
func partFingerprints(p *Plan) (service, judging string) {
	parts := splitDescription(p.Definition, publicSettings(p))
	return hashWithCode(p, parts.service, []string{p.Version, parts.service, p.Compose, p.Upgrade.To}), hashText(p, parts.judging)
}

// publicSettings leaves out passwords, which could be guessed from a hash.
func publicSettings(p *Plan) map[string]string {
	settings := map[string]string{}
	for _, s := range p.Service.Settings {
		if !s.Secret {
			settings[s.Name] = valueOf(p, s.Name, s.Default)
		}
	}
	c := p.Campaign
	c.Set = settings
	credentials := c.Credentials()
	maps.DeleteFunc(settings, func(name, _ string) bool { return credentials.InVar(name) })
	return settings
}

// hashWithCode hashes some parts together with the images of a plan, and the code that belongs to a text of its description.
func hashWithCode(p *Plan, description string, parts []string) string {
	parts = append(parts, p.PublicFileEnv()...)
	for _, pin := range p.Images {
		parts = append(parts, pin.ID.String())
	}
	code := map[string]bool{}
	for path, info := range existingInputs(p, description) {
		if isCode(info) {
			code[p.hashOf(path, info)] = true
		}
	}
	return hashText(p, strings.Join(append(parts, slices.Sorted(maps.Keys(code))...), "\x00"))
}

// fileVersion identifies the content of a file.
type fileVersion struct {
	path     string
	size     int64
	modified time.Time
}

// hashOf reads each file once, because each reproducer needs all of them, and node_modules has thousands.
func (p *Plan) hashOf(path string, info fs.FileInfo) string {
	if p.hashes == nil {
		p.hashes = map[fileVersion]string{}
	}
	version := fileVersion{path, info.Size(), info.ModTime()}
	if p.hashes[version] == "" {
		p.hashes[version] = reproducer.Hash(path)
	}
	return p.hashes[version]
}

// hashText gives the same hash wherever the description of a plan lies.
func hashText(p *Plan, text string) string {
	if p.Folder != "" {
		text = strings.ReplaceAll(text, p.Folder, "")
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
}

// maxNamedInputs keeps a reproducer small.
const maxNamedInputs = 20

// identify lets a later replay of a reproducer tell whether the service of a plan has changed.
func identify(s *reproducer.System, p *Plan) {
	s.Fingerprint = fingerprint(p)
	if p.Definition != "" {
		s.ServiceHash, s.JudgingHash = partFingerprints(p)
	}
	s.Inputs = nil
	inputs := existingInputs(p, p.Definition)
	for _, path := range slices.Sorted(maps.Keys(inputs)) {
		relative, isBeside := strings.CutPrefix(path, p.Folder+string(os.PathSeparator))
		if isBeside && !isCode(inputs[path]) && inputs[path].ModTime().Before(p.startedAt) && len(s.Inputs) < maxNamedInputs {
			s.Inputs = append(s.Inputs, reproducer.Reference{Path: relative, SHA256: reproducer.Hash(path)})
		}
	}
}

// compareWithFailed tells the task of a replay what has changed since its reproducer was written. Each hash is optional.
func compareWithFailed(p *Plan, task *repeat.Task, s reproducer.System) {
	hasChanged := func(r reproducer.Reference) bool {
		return !filepath.IsLocal(r.Path) || reproducer.Hash(filepath.Join(p.Folder, r.Path)) != r.SHA256
	}
	if s.Fingerprint == "" || slices.ContainsFunc(s.Inputs, hasChanged) {
		return
	}
	task.SeemsUnchanged = s.Fingerprint == fingerprint(p)
	if task.SeemsUnchanged || s.ServiceHash == "" || !p.Place.IsDisposable() {
		return
	}
	service, judging := partFingerprints(p)
	task.SeemsUnchanged = service == s.ServiceHash
	if task.SeemsUnchanged && judging != s.JudgingHash {
		task.Weakening = cmp.Or(task.Weakening, onlyJudgingChanged)
	}
}
