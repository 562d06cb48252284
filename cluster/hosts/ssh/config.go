package ssh

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
)

const (
	systemConfig    = "/etc/ssh/ssh_config"
	maxConfigSize   = 16 << 20 // also of known_hosts
	maxIncludeDepth = 16       // as in OpenSSH
	variableSyntax  = `\$\{(\w+)\}`
)

// config holds the settings of ssh_config(5) that apply to one host.
type config struct {
	alias, localUser, home string
	accountHome            string // may differ from $HOME; empty if it is unknown
	env                    userenv.Environment
	values                 map[string][]string // by keyword in lower case

	wantsFinalPass, isFinalPass bool // Match final makes ssh read the files twice
}

func (c *config) get(keyword string) string {
	if values := c.values[keyword]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// isOpen reports whether another line with a keyword counts. The first one wins, but keys and certificates add up.
func (c *config) isOpen(keyword string) bool {
	_, isSet := c.values[keyword]
	return !isSet || keyword == "identityfile" || keyword == "certificatefile"
}

func (c *config) set(keyword string, values ...string) {
	if !c.isOpen(keyword) {
		return
	}
	for _, value := range values {
		c.values[keyword] = each.AppendNew(c.values[keyword], value)
	}
}

// load reads one file, or else those of the user and of the system.
func (c *config) load(file string) error {
	if err := c.readAll(file); err != nil || !c.wantsFinalPass {
		return err
	}
	c.set("hostname", "%h") // the final pass cannot change it
	c.isFinalPass = true
	return c.readAll(file)
}

func (c *config) readAll(file string) error {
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
	text, err := textfile.Read(file, maxConfigSize)
	if err != nil {
		return fmt.Errorf("read the SSH configuration: %w", err)
	}
	applies := true
	for i, line := range strings.Split(text, "\n") {
		spelling, args, err := splitLine(line)
		keyword := strings.ToLower(spelling)
		switch {
		case err != nil, keyword == "":
		case keyword == "host" && c.isFinalPass:
			applies = matchesList(strings.ToLower(c.hostName()), args)
		case keyword == "host":
			applies = matchesList(c.alias, args)
		case keyword == "match":
			applies, err = c.matches(args)
		case !applies:
		case keyword == "include":
			err = c.include(args, includeDir, depth)
		case keyword == "proxyjump" && c.get("proxycommand") != "", keyword == "proxycommand" && c.get("proxyjump") != "": // the first counts
		default:
			err = c.checkSetting(keyword, spelling, args)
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
	if err := c.checkSetting("include", "Include", patterns); err != nil {
		return err
	}
	for _, pattern := range patterns {
		if pattern = c.expandPath(pattern); !filepath.IsAbs(pattern) {
			pattern = filepath.Join(dir, pattern)
		}
		files, err := filepath.Glob(pattern)
		if err != nil {
			return err
		}
		for _, file := range files {
			isHidden := strings.HasPrefix(filepath.Base(file), ".") && !strings.HasPrefix(filepath.Base(pattern), ".")
			if info, err := os.Stat(file); isHidden || errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
				continue
			}
			if err := c.read(file, dir, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// splitLine returns the keyword of a line and its arguments. The argument of ProxyCommand stays whole.
func splitLine(line string) (keyword string, args []string, err error) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' {
		return "", nil, nil
	}
	end := strings.IndexAny(line, " \t=")
	if end < 0 {
		return "", nil, fmt.Errorf("%.40q has no value", line)
	}
	keyword = line[:end]
	rest := strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line[end:]), "="))
	if strings.HasSuffix(strings.ToLower(keyword), "command") {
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

// matchesList reports whether a name matches a pattern of the list, and none that begins with "!".
func matchesList(name string, patterns []string) bool {
	matches := func(pattern string) bool {
		pattern = strings.NewReplacer(`[`, `\[`, `\`, `\\`).Replace(pattern)
		ok, _ := path.Match(pattern, name)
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

func (c *config) address() string { return net.JoinHostPort(c.hostName(), c.port()) }

func (c *config) jumps() []string {
	if listed := c.getOr("proxyjump", "none"); !strings.EqualFold(listed, "none") {
		return strings.Split(c.expand(listed), ",")
	}
	return nil
}

// expandPath is expand, and also replaces ${NAME}.
func (c *config) expandPath(text string) string {
	return regexp.MustCompile(variableSyntax).ReplaceAllStringFunc(c.expand(text), func(name string) string { return c.env.Get(name[2 : len(name)-1]) })
}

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
			paths = append(paths, c.expandPath(name))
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
