package natsengine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"golang.org/x/crypto/bcrypt"

	"chaosctl/runner/fleet"
)

func readText(t *testing.T, text string) (*server.Options, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "engine.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return readConfig(path)
}

func TestCredentialsInVariables(t *testing.T) {
	t.Setenv("PORT", "4333")
	read := func(key, variable, value string) string {
		t.Setenv(variable, value)
		o, err := readText(t, "port: $PORT\nauthorization { "+key+": $"+variable+" }")
		if err != nil || o.Port != 4333 || os.Getenv(variable) != value {
			t.Fatalf("%s=%q: %v", variable, value, err)
		}
		return o.Password + o.Authorization
	}
	for variable, key := range map[string]string{fleet.PasswordVariable: "password", fleet.TokenVariable: "token", "OWN": "password"} {
		for _, value := range []string{"12345678", "1k", "true", " two words ", "one,two", "#a", "{a", `a"b'c\x`, "$NOT_SET", "é語", "a\nb"} {
			if got := read(key, variable, value+"\r\n"); got != value {
				t.Errorf("%s=%q gives %q", variable, value, got)
			}
		}
	}
	if literal, parsed := read("password", fleet.PasswordVariable, `"1"`), read("password", "OWN", `"1"`); literal != `"1"` || parsed != "1" {
		t.Errorf("quotes give %s and %s", literal, parsed)
	}
	const likeHash = "$2a$10$short"
	hash := read("password", fleet.PasswordVariable, likeHash)
	if err := bcrypt.CompareHashAndPassword([]byte(hash), []byte(likeHash)); err != nil || read("password", fleet.PasswordVariable, hash) != hash {
		t.Errorf("the hash is %q: %v", hash, err)
	}
}

func TestCredentialsThatAreRefused(t *testing.T) {
	t.Setenv(fleet.PasswordVariable, "")
	for value, want := range map[string]string{"12345678": "put it in quotes", "$" + fleet.PasswordVariable: "needs a password"} {
		o, err := readText(t, "jetstream { store_dir: data }, authorization { users: [{user: ci, password: "+value+"}] }")
		if err == nil {
			err = check(o)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", value, err, want)
		}
	}
}
