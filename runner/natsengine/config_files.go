package natsengine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"chaosctl/internal/input/textfile"
)

const (
	maxConfigSize  = 1 << 20 // of all files together
	maxConfigFiles = 256
)

// configToken matches an include with its file, or a text or comment in which the word means nothing. The lexer of nats-server is private.
const configToken = `(?im)(?:^|[\s{,;])include[ \t]+("[^"]*"|'[^']*'|[^\s;}']+)|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(?:^|[ \t])(?:#|//).*`

// configFiles counts a configuration and the files that it includes. nats-server follows a circle of them until its memory ends.
type configFiles struct {
	count int
	size  int64

	credentials []string // the names of variables
}

func (c *configFiles) check(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	c.count, c.size = c.count+1, c.size+info.Size()
	switch {
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s must be a regular file", path)
	case c.size > maxConfigSize:
		return fmt.Errorf("%s: the configuration and its includes are longer than the limit of %d MiB", path, maxConfigSize>>20)
	case c.count > maxConfigFiles:
		return fmt.Errorf("%s: the configuration has more than the limit of %d files: check that no file includes itself", path, maxConfigFiles)
	}
	if err := textfile.CheckPlain(path); err != nil {
		return err
	}
	text, err := textfile.Read(path, maxConfigSize)
	if err != nil {
		return err
	}
	c.credentials = append(c.credentials, credentialVariables(text)...)
	for _, token := range regexp.MustCompile(configToken).FindAllStringSubmatch(text, -1) {
		if token[1] == "" {
			continue
		}
		// nats-server reports a missing file, and knows better whether it is included at all.
		if err := c.check(filepath.Join(filepath.Dir(path), strings.Trim(token[1], `"'`))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
