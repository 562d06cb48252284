package secret_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"chaosctl/internal/input/secret"
)

func TestEncodedForms(t *testing.T) {
	t.Parallel()
	const value = `p'w/ä "<+1`
	r := secret.NewRedactor(value)
	for _, form := range []string{
		value, `p%27w%2F%C3%A4+%22%3C%2B1`, `p%27w/%C3%A4%20%22%3C%2B1`, `p'w/ä \"\u003c+1`, `p'w/\u00e4 \"<+1`, `p'w/ä \\\"<+1`,
		`p'\''w/ä "<+1`, `p'"'"'w/ä "<+1`, `p\'w/ä\ \"\<+1`, `p&#39;w/ä &#34;&lt;+1`, base64.StdEncoding.EncodeToString([]byte(value)),
		value[:9], value[2:],
	} {
		if got := r.Text("(" + form + ")"); got != "([redacted])" {
			t.Errorf("%s became %s", form, got)
		}
	}
	for _, user := range []string{"a:", "an:", "ann:"} {
		login := base64.StdEncoding.EncodeToString([]byte(user + value))
		if got, want := r.Text(login), login[:(len(user)*8+5)/6]+secret.Marker; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestShortSecretsChangeOnlyMessages(t *testing.T) {
	t.Parallel()
	type operation struct{ Key, Data, Verdict, Error string }
	const long = "made-up-token-4711"
	build := func() *[]operation { return &[]operation{{"w1", `[1,"` + long + `"]`, "pass", "pass 1 e"}} }
	r, original := secret.NewRedactor("1", "pass", "e", "", long), build()
	got := secret.Fields(r, secret.Fields[any](r, original))
	if want := (&[]operation{{"w1", `[1,"[redacted]"]`, "pass", "[redacted] [redacted] [redacted]"}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if !reflect.DeepEqual(original, build()) {
		t.Errorf("the original became %v", original)
	}
}

func TestErrorKeepsItsKind(t *testing.T) {
	t.Parallel()
	err := secret.NewRedactor("hunter2").Error(errors.Join(fmt.Errorf("hunter2: %w", fs.ErrClosed), fs.ErrExist))
	if strings.Contains(err.Error(), "hunter2") || !errors.Is(err, fs.ErrClosed) || !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v", err)
	}
}

func TestSourcesInOrder(t *testing.T) {
	s := secret.Source{Name: "token", Env: "TEST_TOKEN", File: filepath.Join(t.TempDir(), "token")}
	t.Setenv(s.Env, "")
	if _, err := s.Read(); !errors.Is(err, secret.ErrMissing) || !strings.Contains(err.Error(), s.Env) || !strings.Contains(err.Error(), s.File) {
		t.Errorf("got %v, want both sources", err)
	}
	for _, invalid := range []string{"a\x00\x00\x00b", strings.Repeat("x", secret.MaxSize+1)} {
		os.WriteFile(s.File, []byte(invalid), 0o600)
		if _, err := s.Read(); err == nil || errors.Is(err, secret.ErrMissing) {
			t.Errorf("%.10q: got %v", invalid, err)
		}
	}
	want := func(value string) {
		t.Helper()
		if got, err := s.Read(); got != value || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, value)
		}
	}
	os.WriteFile(s.File, []byte("\ufefffile\r\n"), 0o600)
	want("file")
	t.Setenv(s.Env, "env")
	want("env")
	t.Setenv("CHAOSCTL_VAR_TOKEN", "override")
	want("override")
}
