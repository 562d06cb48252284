package ssh

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
)

const (
	systemConfig    = "/etc/ssh/ssh_config"
	maxConfigSize   = 16 << 20 // also of known_hosts
	maxIncludeDepth = 16       // as in OpenSSH
)

// config holds the settings of ssh_config(5) that apply to one host.
type config struct {
	alias, localUser, home string
	values                 map[string][]string // by keyword in lower case
}

func (c *config) get(keyword string) string {
	if values := c.values[keyword]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// set keeps the first value of a keyword. Keys and certificates add up.
func (c *config) set(keyword string, values ...string) {
	if _, isSet := c.values[keyword]; !isSet || keyword == "identityfile" || keyword == "certificatefile" {
		c.values[keyword] = append(c.values[keyword], values...)
	}
}

// load reads one file, or else those of the user and of the system.
func (c *config) load(file string) error {
	userDir := filepath.Join(c.home, ".ssh")
	if file != "" {
		return c.read(file, userDir, 0)
	}
	for _, file := range []string{filepath.Join(userDir, "config"), systemConfig} {
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := c.read(file, filepath.Dir(file), 0); err != nil {
			return err
		}
	}
	return nil
}

// read applies a file. Relative names after Include are in includeDir.
func (c *config) read(file, includeDir string, depth int) error {
	if file == os.DevNull || file == "none" {
		return nil
	}
	text, err := textfile.ReadLenient(file, maxConfigSize)
	if err != nil {
		return fmt.Errorf("read the SSH configuration: %w", err)
	}
	applies := true
	for i, line := range strings.Split(text, "\n") {
		keyword, args, err := splitLine(line)
		switch {
		case err != nil, keyword == "":
		case keyword == "host":
			applies = matchesList(c.alias, args)
		case keyword == "match":
			applies = c.matches(args)
		case !applies:
		case keyword == "include":
			err = c.include(args, includeDir, depth)
		case keyword == "proxyjump" && c.get("proxycommand") != "", keyword == "proxycommand" && c.get("proxyjump") != "": // the first counts
		default:
			c.set(keyword, args...)
		}
		if err != nil {
			return fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	return nil
}

func (c *config) include(patterns []string, dir string, depth int) error {
	if depth == maxIncludeDepth {
		return fmt.Errorf("the files include each other, or are nested more than %d levels deep", maxIncludeDepth)
	}
	for _, pattern := range patterns {
		if pattern = c.expand(pattern); !filepath.IsAbs(pattern) {
			pattern = filepath.Join(dir, pattern)
		}
		files, err := filepath.Glob(pattern)
		if err != nil {
			return err
		}
		for _, file := range files {
			if err := c.read(file, dir, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// splitLine returns the keyword of a line in lower case, and its arguments. The argument of ProxyCommand stays whole.
func splitLine(line string) (keyword string, args []string, err error) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' {
		return "", nil, nil
	}
	end := strings.IndexAny(line, " \t=")
	if end < 0 {
		return "", nil, fmt.Errorf("%.40q has no value", line)
	}
	keyword = strings.ToLower(line[:end])
	rest := strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line[end:]), "="))
	if strings.HasSuffix(keyword, "command") {
		return keyword, []string{rest}, nil
	}
	for rest != "" && rest[0] != '#' {
		var word string
		if word, rest, err = nextWord(rest); err != nil {
			return "", nil, err
		}
		args = append(args, word)
	}
	return keyword, args, nil
}

func nextWord(text string) (word, rest string, err error) {
	var letters []byte
	var quote byte
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\\' && i+1 < len(text) && strings.IndexByte(`\"' `, text[i+1]) >= 0:
			i++
			letters = append(letters, text[i])
		case quote != 0 && b == quote:
			quote = 0
		case quote == 0 && (b == '"' || b == '\''):
			quote = b
		case quote == 0 && (b == ' ' || b == '\t'):
			return string(letters), strings.TrimSpace(text[i:]), nil
		default:
			letters = append(letters, b)
		}
	}
	if quote != 0 {
		return "", "", errors.New("a quote is not closed")
	}
	return string(letters), "", nil
}

// matches evaluates the criteria after Match. Those that need a program or a canonical name never hold.
func (c *config) matches(criteria []string) bool {
	subjects := map[string]string{"host": c.hostName(), "originalhost": c.alias, "user": c.user(), "localuser": c.localUser}
	for len(criteria) > 0 {
		name, isNegated := strings.CutPrefix(strings.ToLower(criteria[0]), "!")
		criteria = criteria[1:]
		holds := name == "all" || name == "final"
		if subject, isKnown := subjects[name]; isKnown && len(criteria) > 0 {
			holds, criteria = matchesList(subject, strings.Split(criteria[0], ",")), criteria[1:]
		} else if !holds {
			return false
		}
		if holds == isNegated {
			return false
		}
	}
	return true
}

// matchesList reports whether a name matches a pattern of the list, and none that begins with "!".
func matchesList(name string, patterns []string) bool {
	matches := func(pattern string) bool {
		pattern = strings.NewReplacer(`[`, `\[`, `\`, `\\`).Replace(pattern)
		ok, _ := path.Match(strings.ToLower(pattern), strings.ToLower(name))
		return ok
	}
	excludes := func(pattern string) bool { return strings.HasPrefix(pattern, "!") && matches(pattern[1:]) }
	return slices.ContainsFunc(patterns, matches) && !slices.ContainsFunc(patterns, excludes)
}

func (c *config) getOr(keyword, byDefault string) string {
	if value := c.get(keyword); value != "" {
		return value
	}
	return byDefault
}

func (c *config) hostName() string {
	return strings.NewReplacer("%%", "%", "%h", c.alias).Replace(c.getOr("hostname", "%h"))
}

func (c *config) user() string { return c.getOr("user", c.localUser) }

// port has no leading zeros, because known_hosts has none.
func (c *config) port() string { return cmp.Or(strings.TrimLeft(c.getOr("port", "22"), "0"), "0") }

// expand replaces ~ and the tokens of ssh_config(5).
func (c *config) expand(text string) string {
	if rest, inHome := strings.CutPrefix(text, "~/"); inHome {
		text = "%d/" + rest
	} else if expanded, err := userpath.Expand(text); err == nil { // the home of another user
		text = expanded
	}
	return strings.NewReplacer(
		"%%", "%", "%d", c.home, "${HOME}", c.home, "%h", c.hostName(), "%n", c.alias, "%p", c.port(), "%r", c.user(), "%u", c.localUser,
	).Replace(text)
}

// files returns the paths of a keyword.
func (c *config) files(keyword string, defaults ...string) []string {
	names := c.values[keyword]
	if len(names) == 0 {
		names = defaults
	}
	var paths []string
	for _, name := range names {
		if name != "none" {
			paths = append(paths, c.expand(name))
		}
	}
	return paths
}

// timeout reads ConnectTimeout: seconds, or a time such as 1m30s.
func (c *config) timeout() (time.Duration, error) {
	text := c.get("connecttimeout")
	if text == "" || text == "none" {
		return defaultTimeout, nil
	}
	timeout, err := time.ParseDuration(strings.ToLower(text))
	if err != nil {
		timeout, err = time.ParseDuration(strings.ToLower(text) + "s")
	}
	if err != nil || timeout < 0 {
		return 0, fmt.Errorf("ConnectTimeout %q in the SSH configuration must be seconds, or a time such as 1m30s", text)
	}
	return cmp.Or(timeout, defaultTimeout), nil
}
