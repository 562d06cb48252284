package image

import (
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"unicode"

	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// Error says why an image cannot be used.
type Error struct {
	Name string
	Err  error
}

// Error returns one line, whatever a registry or an archive has said.
func (e *Error) Error() string {
	text := fmt.Sprintf("image %s: %.600s", e.Name, e.Err)
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }), " ")
}

func (e *Error) Unwrap() error { return e.Err }

func wrongPlatform(platforms ...string) error {
	return fmt.Errorf("it is for %s, but the architecture of this host is linux/%s: build it with --platform linux/%[2]s",
		strings.Join(platforms, ", "), runtime.GOARCH)
}

func tooLarge() error {
	return fmt.Errorf("the image exceeds the limit of %d GiB or %d files", maxBytes>>30, maxEntries)
}

func explainRegistry(registry string, err error) error {
	if refusal, ok := errors.AsType[*transport.Error](err); ok {
		switch refusal.StatusCode {
		case http.StatusUnauthorized, http.StatusForbidden:
			return fmt.Errorf("%s denies access: check the name, or run docker login %[1]s", registry)
		case http.StatusNotFound:
			return fmt.Errorf("not found in %s: check its name and tag", registry)
		}
	}
	return fmt.Errorf("cannot pull it from %s: %w", registry, err)
}
