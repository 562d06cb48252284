package envfile_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/input/envfile"
)

func write(t *testing.T, texts ...string) (paths []string) {
	t.Helper()
	for _, text := range texts {
		path := filepath.Join(t.TempDir(), ".env")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	return paths
}

func TestEntries(t *testing.T) {
	t.Setenv("PORT", "1")
	for _, c := range []struct{ texts, want []string }{
		{[]string{"\ufeff# note\r\nexport A=1 # note\r\nB = \"x y\"\r\n\r\nC='{{.Key}} $A'"}, []string{"A=1", "B=x y", "C={{.Key}} $A"}},
		{[]string{"PORT=80\nURL=http://a:${PORT}/${UNSET}${UNSET2:-b}"}, []string{"PORT=80", "URL=http://a:80/b"}},
		{[]string{"A=pa$word\nB=$2b$10$abc\nONLY_A_NAME"}, []string{"A=pa$word", "B=$2b$10$abc"}},
		{[]string{"A=1\nB=1", "A=${A}2"}, []string{"A=12", "B=1"}},
	} {
		if got, err := envfile.Entries(write(t, c.texts...)); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%q: got %q, %v, want %q", c.texts, got, err, c.want)
		}
	}
}

func TestErrorsQuoteNoValue(t *testing.T) {
	t.Setenv("OF_THE_SHELL", "swordfish")
	for text, cause := range map[string]string{
		"A=1\nKEY=\"swordfish": "unterminated", "KEY!=swordfish": "line 1: unexpected character", "KEY=swordfish${": "invalid ${",
		"=swordfish": "line 1: a variable has no name", "KEY=${OF_THE_SHELL}": "$OF_THE_SHELL of your environment",
	} {
		_, err := envfile.Entries(write(t, text))
		if err == nil || strings.Contains(err.Error(), "swordfish") || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: got %v, want %q", text, err, cause)
		}
	}
}

func TestNamedIn(t *testing.T) {
	const description = "roles:\n  a: {env_file: &files [a.env, /b.env]}\n  b: {env_file: *files}\n  c:\n    env_file: ../c\n"
	if got, want := envfile.NamedIn(description, "/x/y"), []string{"/x/y/a.env", "/b.env", "/x/c"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
