package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/input/textfile"
	"chaosctl/server/internal/memory"
)

// fileConfig holds the keys of the configuration file that are used.
type fileConfig struct {
	APIKey         string
	DB             string
	Tier           string
	OllamaURL      string
	LLMModel       string
	Hooks          bool
	ArchiveOnGC    *bool
	ArchiveMaxDays int
	Identity       struct {
		AnonymizeDefault bool
	}
	TTL struct {
		Short       *int64
		Mid         *int64
		Long        *int64
		ShortExtend *int64
		MidExtend   *int64
	}

	path           string
	loadError      error     // why the file, or a value in it, is ignored
	apiKeyError    error     // set if what is ignored may contain an API key
	unknown        []setting // in the order of the file
	encryptionLine int       // of a file that is not TOML; see findEncryptionLine
}

const (
	maxConfigBytes = 1 << 20
	maxWarnings    = 20
)

// configPath returns the path of the configuration file, or "" if there is no home directory or
// AI_MEMORY_NO_CONFIG is set.
func configPath() string {
	home := os.Getenv("HOME")
	if _, skip := os.LookupEnv("AI_MEMORY_NO_CONFIG"); skip || home == "" {
		return ""
	}
	return filepath.Join(home, ".config", "ai-memory", "config.toml")
}

// loadConfig reads the configuration file and reports it on stderr. It treats a file that is not TOML as empty, as
// ai-memory 0.6.0 does. A value of the wrong type leaves the others in effect. Servers must call checkForServer.
func loadConfig(stderr io.Writer) fileConfig {
	path, stderr := configPath(), termtext.NewWriter(stderr)
	if path == "" || isAbsent(path) {
		return fileConfig{}
	}
	var c fileConfig
	text, readErr := textfile.Read(path, maxConfigBytes)
	err := readErr
	var wrongValues []error
	if err == nil {
		c, wrongValues, err = parseConfig(text)
	}
	c.path = path
	if err != nil {
		fmt.Fprintf(stderr, "ai-memory: config %s is ignored: %v\n", path, err)
		c.loadError = err
		c.encryptionLine = findEncryptionLine(text)
		if readErr != nil || strings.Contains(text, "api_key") {
			c.apiKeyError = fmt.Errorf("%s may contain an api_key but cannot be read: %w", path, err)
		}
		return c
	}
	fmt.Fprintln(stderr, "ai-memory: loaded config from", path)
	for _, wrong := range wrongValues {
		fmt.Fprintf(stderr, "ai-memory: warning: %s: %v; the default applies\n", path, wrong)
	}
	c.loadError = errors.Join(wrongValues...)
	if c.apiKeyError != nil {
		c.apiKeyError = fmt.Errorf("%s may contain an api_key but cannot be read: %w", path, c.apiKeyError)
	}
	for i, s := range c.unknown {
		if i == maxWarnings {
			fmt.Fprintf(stderr, "ai-memory: warning: %s: %d more unknown settings\n", path, len(c.unknown)-i)
			break
		}
		fmt.Fprintf(stderr, "ai-memory: warning: %s: %s\n", path, s.describe())
	}
	return c
}

// isAbsent reports whether there is no configuration file. A broken link to the file or its folder is not an absence:
// its target may be on a volume that is not mounted yet.
func isAbsent(path string) bool {
	for _, name := range []string{path, filepath.Dir(path)} {
		if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			return name != path
		}
		if _, err := os.Lstat(name); err == nil {
			return false
		}
	}
	return true
}

// checkForServer returns an error if a server would run without protections or settings that the file intends.
// hasKey means that the server has an API key, from any source.
func (c fileConfig) checkForServer(hasKey bool) error {
	// A service may inherit the home folder of another user, and have its key from elsewhere.
	if _, isUnreadable := errors.AsType[*fs.PathError](c.loadError); c.loadError != nil && (!isUnreadable || !hasKey) {
		return fmt.Errorf("a server does not start with the invalid configuration file %s: %w", c.path, c.loadError)
	}
	for _, s := range c.unknown {
		if s.resemblesAPIKey() || !hasKey && s.namesCredential() {
			return fmt.Errorf(`%s: %s, and may be meant as the API key: write api_key = "KEY" above the first [table], or remove the setting`,
				c.path, s.describe())
		}
	}
	return nil
}

// lifetimes returns the defaults with the changes of the file.
func (c fileConfig) lifetimes() *memory.Lifetimes {
	l := memory.DefaultLifetimes()
	for _, override := range []struct {
		target *time.Duration
		secs   *int64
	}{
		{&l.Short, c.TTL.Short}, {&l.Mid, c.TTL.Mid}, {&l.Long, c.TTL.Long},
		{&l.ShortExtend, c.TTL.ShortExtend}, {&l.MidExtend, c.TTL.MidExtend},
	} {
		if override.secs != nil {
			*override.target = time.Duration(max(0, min(*override.secs, int64(memory.MaxLifetime/time.Second)))) * time.Second
		}
	}
	return &l
}
