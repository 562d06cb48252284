package campaign

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/runner/reproducer"
)

// fingerprint hashes what makes up the service of a plan, apart from its inputs that are no code. It needs the result of Preflight.
func fingerprint(p *Plan) string {
	parts := []string{p.Service.Name, p.Version, p.Definition, p.Compose, p.Upgrade.To}
	credentials := p.Credentials()
	for _, s := range p.Service.Settings {
		value := valueOf(p, s.Name, s.Default)
		if _, isSecret := p.Secrets[s.Name]; !isSecret && !credentials.InVar(s.Name, value) { // a password could be guessed from the hash
			parts = append(parts, s.Name+"="+value)
		}
	}
	for _, pin := range p.Images {
		parts = append(parts, pin.ID.String())
	}
	code := map[string]bool{}
	for path, info := range existingInputs(p) {
		if isCode(info) {
			code[reproducer.Hash(path)] = true
		}
	}
	text := strings.Join(append(parts, slices.Sorted(maps.Keys(code))...), "\x00")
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
	s.Inputs = nil
	inputs := existingInputs(p)
	for _, path := range slices.Sorted(maps.Keys(inputs)) {
		relative, isBeside := strings.CutPrefix(path, p.Folder+string(os.PathSeparator))
		if isBeside && !isCode(inputs[path]) && inputs[path].ModTime().Before(p.startedAt) && len(s.Inputs) < maxNamedInputs {
			s.Inputs = append(s.Inputs, reproducer.Reference{Path: relative, SHA256: reproducer.Hash(path)})
		}
	}
}

// seemsUnchanged reports whether a plan has the service of a reproducer. Files of earlier releases do not say.
func seemsUnchanged(s reproducer.System, p *Plan) bool {
	hasChanged := func(r reproducer.Reference) bool {
		return !filepath.IsLocal(r.Path) || reproducer.Hash(filepath.Join(p.Folder, r.Path)) != r.SHA256
	}
	return s.Fingerprint != "" && !slices.ContainsFunc(s.Inputs, hasChanged) && s.Fingerprint == fingerprint(p)
}
