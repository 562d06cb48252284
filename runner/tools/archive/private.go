package archive

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"chaosctl/internal/input/secret"
)

// learnUnnamed reads the files of the environment that no script names, because libraries load them of their own accord.
// It looks beside the packed files, and one folder deeper.
func (s *scripts) learnUnnamed() {
	names := s.neighbours()
	for _, name := range slices.Clone(names) {
		if info, err := s.root.Lstat(name); err != nil || !info.IsDir() {
			continue
		}
		entries, _ := fs.ReadDir(s.root.FS(), name) // an unreadable folder is skipped
		for _, entry := range entries {
			names = append(names, filepath.Join(name, entry.Name()))
		}
	}
	for _, name := range names {
		if isKeyName(name) && !s.seen[name] {
			s.learn(filepath.Join(s.root.Name(), name))
		}
	}
}

// learn notes the credentials of a file that stays out, because the service may have logged them. It packs nothing, so it follows links.
func (s *scripts) learn(file string) {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxScanned {
		return
	}
	content, _ := os.ReadFile(file) //nolint:gosec // the campaign names the file
	// A credential must be found whatever the other bytes are, so this does not use textfile.
	text, _, _ := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if isBinary([]byte(text)) {
		return
	}
	a := s.archive
	if isKeyName(file) {
		a.private = append(a.private, secret.InPrivateFile(pemBlock.ReplaceAllLiteralString(text, ""))...)
		return
	}
	for _, l := range secret.Scan(text, syntaxOf(Entry{Name: file, content: []byte(text)})) {
		a.private = append(a.private, l.Value)
	}
}

// pemBlock matches keys and certificates. Their lines are not learned: a public key shares some with its private one.
var pemBlock = regexp.MustCompile(`(?s)-----BEGIN .*?-----END [A-Z ]*-----`)
