package campaign

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
	"chaosctl/reports"
	"chaosctl/runner/reproducer"
)

// inputsFile holds the hashes of the files that made up the service, by their absolute paths. Only a campaign with a failure has it.
const inputsFile = "inputs.json"

// Limits of the search for inputs in the folder of a description, which may be a home folder.
const (
	maxInputEntries = 20_000
	maxInputBytes   = 1 << 30
)

var (
	// sourceName matches code and configuration. Other files beside a description, such as results and logs, change without any fix.
	sourceName = regexp.MustCompile(`\.(py|[cm]?js|ts|rb|php|pl|lua|exs?|erl|beam|clj|(ba)?sh|go|java|class|jar|dll|so|wasm|sql|conf|cfg|cnf|ini|toml|properties)$`)
	pathWord   = regexp.MustCompile(`[\pL\d_./+-]+`)
)

// inputsOf returns the programs of a plan, the files that a text of its description and its settings name, and the code in its folder.
func inputsOf(p *Plan, definition string) []string {
	paths := []string{p.Binary, p.NextBinary}
	if p.Definition == "" {
		return paths
	}
	text := strings.Join(append(slices.Collect(maps.Values(p.Set)), definition, p.Compose), " ")
	words := pathWord.FindAllString(text, -1)
	slices.Sort(words)
	for _, word := range slices.Compact(words) {
		paths = append(paths, filepath.Join(p.Folder, word))
		if filepath.IsAbs(word) {
			paths = append(paths, word)
		} else if program, err := exec.LookPath(word); err == nil && filepath.IsAbs(program) {
			paths = append(paths, program)
		}
	}
	paths = append(paths, codeIn(p.Folder)...)
	description := descriptionPath(p) // a replay uses the stored one
	return slices.DeleteFunc(paths, func(path string) bool {
		return path == description || strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/")
	})
}

func isCode(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && (info.Mode()&0o111 != 0 || sourceName.MatchString(info.Name()))
}

// codeIn looks at the nearest files first, so that the limits cut off libraries and not the service.
func codeIn(folder string) (paths []string) {
	seen, size := 0, int64(0)
	for queue := []string{folder}; len(queue) > 0 && seen < maxInputEntries; queue = queue[1:] {
		entries, _ := os.ReadDir(queue[0]) // the service cannot read it either
		isCampaign := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == reports.CampaignFile })
		seen += len(entries)
		for _, entry := range entries {
			path := filepath.Join(queue[0], entry.Name())
			info, err := os.Stat(path)
			switch {
			case err != nil, isCampaign, strings.HasPrefix(entry.Name(), "."):
			case entry.IsDir():
				queue = append(queue, path)
			case isCode(info) && size+info.Size() < maxInputBytes:
				size += info.Size()
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// existingInputs returns those of inputsOf that may be hashed.
func existingInputs(p *Plan, definition string) map[string]fs.FileInfo {
	existing := map[string]fs.FileInfo{}
	sources := p.PrivateFiles()
	for _, path := range inputsOf(p, definition) {
		info, err := os.Stat(path)
		if err == nil && info.Mode().IsRegular() && info.Size() <= maxInputBytes && !isSecretFile(sources, path) {
			existing[path] = info
		}
	}
	return existing
}

// storeInputs leaves out data that changed during the campaign, because the service has probably written it.
func storeInputs(p *Plan) error {
	file := filepath.Join(p.Dir, inputsFile)
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) { // a resumed campaign keeps those of its first failure
		return err
	}
	hashes := map[string]string{}
	for path, info := range existingInputs(p, p.Definition) {
		if isCode(info) || info.ModTime().Before(p.startedAt) {
			hashes[path] = reproducer.Hash(path)
		}
	}
	text, _ := json.MarshalIndent(hashes, "", "  ") // strings
	return private.WriteFile(file, text)
}

// isSecretFile reports whether a file holds a secret, which could be guessed from its hash.
func isSecretFile(sources secret.Sources, path string) bool {
	return slices.ContainsFunc(sources, func(s secret.Source) bool { return s.File == path })
}

// changesSince names what differs between the system of a stored campaign and that of its replay.
func changesSince(stored, replay *Plan) (changes []string) {
	if stored.Definition != replay.Definition || stored.Compose != replay.Compose || stored.Service.Name != replay.Service.Name {
		changes = append(changes, "the system")
	}
	for _, s := range replay.Service.Settings {
		if valueOf(stored, s.Name, s.Default) != valueOf(replay, s.Name, s.Default) {
			changes = append(changes, "the setting "+s.Name)
		}
	}
	if stored.Upgrade != replay.Upgrade {
		changes = append(changes, "the next image")
	}
	return append(changes, changedInputs(stored, replay)...)
}

// ChangedInputs names the programs and scripts of a stored campaign that have changed since its failure.
func ChangedInputs(p *Plan) []string { return changedInputs(p, p) }

func valueOf(p *Plan, name, byDefault string) string {
	if value, isSet := p.SetWithSecrets()[name]; isSet {
		return value
	}
	return byDefault
}

func changedInputs(stored, replay *Plan) (changed []string) {
	hashes := storedInputs(stored)
	for _, path := range slices.Sorted(maps.Keys(hashes)) {
		current := path
		inFolder, isInFolder := strings.CutPrefix(path, stored.Folder+"/")
		switch {
		case path == stored.Binary:
			current = replay.Binary
		case path == stored.NextBinary:
			current = replay.NextBinary
		case isInFolder:
			current = replay.Folder + "/" + inFolder
		}
		if hash := reproducer.Hash(current); hash != "" && hash != hashes[path] {
			changed = append(changed, filepath.Base(current))
		}
	}
	return changed
}

// storedInputs falls back on the times of the files if a campaign has stored no hashes, as after SIGKILL.
func storedInputs(p *Plan) map[string]string {
	hashes := map[string]string{}
	if text, err := os.ReadFile(filepath.Join(p.Dir, inputsFile)); err == nil && json.Unmarshal(text, &hashes) == nil {
		return hashes
	}
	hashes[p.Binary] = "" // it may be gone
	for _, path := range inputsOf(p, p.Definition) {
		switch info, err := os.Stat(path); {
		case err != nil, !isCode(info):
		case info.ModTime().After(p.startedAt):
			hashes[path] = ""
		default:
			hashes[path] = reproducer.Hash(path)
		}
	}
	return hashes
}
