package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/textfile"
	"chaosctl/reports"
)

// Limits of the files of a service.
const (
	maxBytes   = 256 << 20
	maxEntries = 5000
	maxScanned = 1 << 20 // bytes of a script in which the names of others are sought
)

var (
	pathWord  = regexp.MustCompile(`[\pL\d_./+-]+`)
	scriptExt = regexp.MustCompile(`\.(py|[cm]?js|ts|rb|php|pl|lua|exs?|(ba)?sh|sql|jq|ya?ml|toml|conf|cfg|cnf|ini|json|xml|properties)$`)
	// keyName matches the files of keys and of the environment.
	keyName = regexp.MustCompile(`(?i)(^|\.)env(rc)?($|\.)|\.(pem|key|p12|pfx|jks|keystore|kdbx|gpg)($|[.~_-])|^id_(rsa|dsa|ecdsa|ed25519)|` +
		`^\.(netrc|pgpass|npmrc|pypirc|htpasswd)$|^(credentials|secrets?)(\.(json|ya?ml|toml|txt|ini))?$|^kubeconfig|` +
		`(^|[._-])(password|token|secret|api_?key)(\.txt)?$`)
	// wholeFolder matches a Compose file that builds from its own folder, or mounts it.
	wholeFolder = regexp.MustCompile(`(?m)(?:build|context|source): *["']?\./?["']?[ ,}]*$|[-\[] *["']?\./?:/`)
)

// scripts finds the files that a description names, and those that they name in turn. So the rest of a project stays with its owner.
type scripts struct {
	archive *Archive
	prefix  string // of their names in the archive
	secrets secret.Sources
	folders []string // that are needed whole

	root   *os.Root
	home   string // the folder of the description, within root
	seen   map[string]bool
	hidden []string // they stay out unless a script names them

	commands map[string]bool // the words of descriptions and shell scripts, without their folders
}

// add takes the text that a description had in the campaign, and further words that may name files. It returns its name in the archive.
func (s *scripts) add(description, text string, words []string) (string, error) {
	folder := filepath.Dir(description)
	words = pathWord.FindAllString(strings.Join(append(words, text), " "), -1)
	top := commonFolder(folder, words)
	s.home, _ = filepath.Rel(top, folder) // it is below
	name := path.Join(s.home, filepath.Base(description))
	s.seen = map[string]bool{name: true}
	s.commands = map[string]bool{}
	s.archive.Entries = append(s.archive.Entries, Entry{Name: path.Join(s.prefix, name), mode: 0o644, content: []byte(text)})
	var err error
	if s.root, err = os.OpenRoot(top); err != nil {
		return "", fmt.Errorf("open the folder of the description: %w", err)
	}
	defer s.root.Close() //nolint:errcheck // it is only read
	for _, needed := range s.folders {
		if inside, err := filepath.Rel(top, needed); err == nil && filepath.IsLocal(inside) {
			s.addFolder(inside)
		}
	}
	s.noteCommands(words)
	s.follow(s.home, words, true)
	s.addManifests()
	s.learnUnnamed()
	for _, hidden := range s.hidden {
		s.leaveOut(hidden, "it is hidden, and no script names it")
	}
	return path.Join(s.prefix, name), nil
}

// commonFolder returns the nearest folder that has the description, and all that it names with "../".
func commonFolder(folder string, words []string) string {
	top := folder
	for _, word := range words {
		target := filepath.Join(folder, word)
		if _, err := os.Lstat(target); err != nil || !strings.Contains(word, "../") {
			continue
		}
		for top != "/" && !strings.HasPrefix(target, top+"/") {
			top = filepath.Dir(top)
		}
	}
	return top
}

// follow adds the files that some words name. A script may mention any word, so its words count only for scripts and paths.
func (s *scripts) follow(from string, words []string, isDescription bool) {
	slices.Sort(words)
	words = slices.Compact(words)
	for _, word := range words {
		if strings.Trim(word, "./") == "" {
			continue
		}
		if path.IsAbs(word) && isKeyName(word) {
			s.learn(word)
		}
		for _, dir := range slices.Compact([]string{from, s.home}) {
			isPath := strings.Contains(strings.Trim(word, "/"), "/") || strings.HasPrefix(word, "./")
			s.tryName(path.Join(dir, word), isDescription || isPath || scriptExt.MatchString(word), isDescription && isPath)
			s.tryModule(path.Join(dir, strings.ReplaceAll(strings.TrimLeft(word, "./"), ".", "/")), words)
		}
	}
}

func (s *scripts) tryName(name string, asFile, asFolder bool) {
	info, err := s.root.Stat(name)
	switch {
	case err != nil:
		if link, err := s.root.Lstat(name); err == nil && link.Mode()&fs.ModeSymlink != 0 && asFile {
			s.leaveOut(name, "a link that leads out of its folder")
		}
	case info.IsDir() && asFolder:
		s.addFolder(name)
	case info.Mode().IsRegular() && asFile:
		s.addFile(name, info)
	}
}

// tryModule adds the file or the package that an import may mean. The sorted words of its script may name modules of that package.
func (s *scripts) tryModule(name string, words []string) {
	for _, extension := range []string{".py", ".js", ".mjs", ".ts", ".rb", ".lua"} {
		s.tryName(name+extension, true, false)
	}
	for dir := name; dir != "." && filepath.IsLocal(dir); dir = path.Dir(dir) {
		s.tryName(path.Join(dir, "__init__.py"), true, false)
	}
	members, _ := fs.ReadDir(s.root.FS(), name) // most words name no folder
	for _, member := range members {
		module := strings.TrimSuffix(member.Name(), ".py")
		if _, isNamed := slices.BinarySearch(words, module); isNamed {
			s.tryModule(path.Join(name, module), words)
		}
		if slices.Contains([]string{"__main__.py", "index.js", "index.ts"}, member.Name()) {
			s.tryName(path.Join(name, member.Name()), true, false)
		}
	}
}

// addFolder leaves out hidden entries and stored campaigns.
func (s *scripts) addFolder(folder string) {
	_ = fs.WalkDir(s.root.FS(), folder, func(name string, entry fs.DirEntry, err error) error { // the function handles all errors
		_, campaignErr := s.root.Lstat(path.Join(name, reports.CampaignFile))
		isHidden := name != folder && strings.HasPrefix(path.Base(name), ".")
		isSkipped := isHidden || campaignErr == nil
		if isHidden {
			s.hidden = append(s.hidden, name)
		}
		switch {
		case err != nil:
			s.leaveOut(name, "it cannot be read")
		case entry.IsDir() && (isSkipped || s.seen[name+"/"] || len(s.archive.Entries) > maxEntries):
			return fs.SkipDir
		case entry.IsDir():
			s.seen[name+"/"] = true
			s.archive.Entries = append(s.archive.Entries, Entry{Name: path.Join(s.prefix, name), mode: fs.ModeDir | 0o755})
		case !isSkipped:
			s.tryName(name, true, false)
		}
		return nil
	})
}

func (s *scripts) addFile(name string, info fs.FileInfo) {
	if s.seen[name] {
		return
	}
	a := s.archive
	resolved, _ := filepath.EvalSymlinks(filepath.Join(s.root.Name(), name)) // a link must not hide the name of a key
	switch {
	case isKeyName(name), isKeyName(resolved), s.secrets.HasFile(info), textfile.HasPrivateKey(resolved):
		s.leaveOut(name, "a file of keys or of the environment")
		return
	case a.size+info.Size() > maxBytes || len(a.Entries) > maxEntries:
		s.leaveOut(name, fmt.Sprintf("beyond the limit of %d MiB or %d files", maxBytes>>20, maxEntries))
		return
	}
	content, err := readInRoot(s.root.Name(), name)
	if err != nil {
		s.leaveOut(name, "it cannot be read")
		return
	}
	if !isProgram(name, content) && secret.HasPrivateKey(content) {
		s.leaveOut(name, "it holds a private key")
		return
	}
	s.seen[name] = true
	a.size += info.Size()
	entry := Entry{Name: path.Join(s.prefix, name), mode: 0o644 | info.Mode()&0o111, content: content}
	if isBinary(content) {
		entry.extents = extentsOf(s.root, name, int64(len(content)))
	}
	a.Entries = append(a.Entries, entry)
	if len(content) > maxScanned || isBinary(content) || isLockFile(path.Base(name)) { // that names each installed package
		return
	}
	isCompose := strings.Contains(path.Base(name), "compose") && scriptExt.MatchString(name)
	if isCompose && wholeFolder.Match(content) {
		s.addFolder(path.Dir(name))
	}
	words := pathWord.FindAllString(string(content), -1)
	if syntaxOf(entry) == secret.Config {
		s.noteCommands(words)
	}
	s.follow(path.Dir(name), words, isCompose)
}

func isKeyName(name string) bool {
	isAmongSecrets := strings.TrimPrefix(path.Base(path.Dir(name)), ".") == "secrets"
	return !isProgram(name, nil) && (isAmongSecrets || keyName.MatchString(path.Base(name)))
}

func isProgram(name string, content []byte) bool {
	isScript := slices.Contains([]string{".py", ".js", ".ts", ".rb"}, path.Ext(name)) || bytes.HasPrefix(content, []byte("#!"))
	return isScript || isExecutable(content)
}

func isExecutable(content []byte) bool { return bytes.HasPrefix(content, []byte("\x7fELF")) }

func (s *scripts) leaveOut(name, reason string) {
	if !s.seen[name] {
		s.seen[name] = true
		s.learn(filepath.Join(s.root.Name(), name))
		s.archive.LeftOut = append(s.archive.LeftOut, LeftOut{path.Join(s.prefix, name), reason})
	}
}

func isBinary(content []byte) bool { return bytes.IndexByte(content, 0) >= 0 }

func readInRoot(root, name string) (_ []byte, err error) {
	file, err := os.OpenInRoot(root, name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	return io.ReadAll(&bounded.Reader{In: file, What: name, Limit: maxBytes})
}
