package reproducer

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/google/renameio/v2"

	"chaosctl/internal/files/private"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
)

const header = "# To see whether this failure is fixed, run: chaosctl replay FILE\n"

// Write replaces the file at Path atomically.
func (f File) Write() error {
	text, err := f.Text()
	if err == nil {
		err = replace(f.Path, text)
	}
	if err != nil {
		return fmt.Errorf("write the reproducer %s: %w", f.Path, err)
	}
	return nil
}

// Text returns the content of the file.
func (f File) Text() (string, error) {
	f.Version = version
	text, err := yaml.MarshalWithOptions(f, yaml.IndentSequence(true),
		yaml.CustomMarshaler(quote[string]), yaml.CustomMarshaler(quote[metrics.Signature]), yaml.CustomMarshaler(quote[failure.Request]))
	return header + string(text), err
}

var plainWord = regexp.MustCompile(`^[A-Za-z][\w./-]*$`)

// quote writes a string on one line and without control characters, whatever the service has put into it.
func quote[T ~string](value T) ([]byte, error) {
	text := strings.ToValidUTF8(string(value), "\ufffd")
	if plainWord.MatchString(text) {
		return yaml.Marshal(text) // it knows words such as null
	}
	return []byte(strconv.Quote(text)), nil
}

// replace writes a private file, because it has the values of --set. One that the user has added to a project keeps its mode.
func replace(path, text string) error {
	if err := private.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	defer private.Give(path)
	return renameio.WriteFile(path, []byte(text), private.FileMode, renameio.WithTempDir(filepath.Dir(path)))
}
