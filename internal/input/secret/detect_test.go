package secret_test

import (
	"fmt"
	"testing"

	"chaosctl/internal/input/secret"
)

const token = "9f3a7c21e5b84d06"

func learning(description string, set map[string]string) (*secret.Redactor, secret.Credentials) {
	found := secret.Detect(secret.Settings{Descriptions: []string{description}, Set: set})
	r := secret.NewRedactor().Learning()
	r.LearnDetected(found)
	return r, found
}

func TestVarsWithCredentials(t *testing.T) {
	for _, test := range []struct {
		name, value, description string
		isWithheld, isRedacted   bool
	}{
		{"jwt", token, "", true, true},
		{"SECRET_KEY_BASE", token, "", true, true},
		{"x", token, `headers: {Authorization: "Bearer {{.Vars.x}}"}`, true, true},
		{"x", "hunter2", `login: {body: '{"password": "{{.Vars.x}}"}'}`, true, true},
		{"x", token, `node: {command: "db --requirepass {{.Vars.x}}"}`, true, true},
		{"dsn", "postgres://ann:" + token + "@db", "", true, true},
		{"password", "postgres", "roles: {db: {system: postgres}}", true, false},
		{"password", "swordfish", "", true, true},
		{"session", "redis", "", false, false},
		{"auth", "token2", "vars: {auth: {values: [none, token2]}}", false, false},
		{"password_file", "/run/Secret7", "", false, false},
		{"user", "shop", `node: {command: "app postgres://{{.Vars.user}}@db"}`, false, false},
		{"password", "123", "", true, false},
		{"token_ttl", "30s", "", false, false},
		{"auth", "off", "", false, false},
		{"level", "quorum", `headers: {X-Consistency: "{{.Vars.level}}"}`, false, false},
		{"tenant_id", token, `write: "PUT /{{.Vars.tenant_id}}"`, false, false},
		{"prefix", "/api/v1/namespaces", `write: "PUT /x{{.Vars.prefix}}"`, false, false},
	} {
		r, found := learning(test.description, map[string]string{test.name: test.value})
		if logged := r.Text(test.value); found.InVar(test.name) != test.isWithheld || (logged != test.value) != test.isRedacted {
			t.Errorf("%+v: found %+v, and a log has %q", test, found, logged)
		}
	}
}

func TestGuessChangesNoComparedField(t *testing.T) {
	type operation struct{ Key, Error string }
	r, _ := learning("", map[string]string{"password": "test-password"})
	got := secret.Fields(r, operation{"test-password", "wrong password test-password"})
	if got != (operation{"test-password", "wrong password [redacted]"}) {
		t.Errorf("got %+v", got)
	}
}

func TestSavedIDsStayVisible(t *testing.T) {
	for _, test := range []struct {
		source, description string
		isRedacted          bool
	}{
		{".id", `headers: {Authorization: "Bearer {{.Values.v}}"}`, true},
		{".value", `headers: {X-Ticket: "{{.Values.v}}"}`, true},
		{".value", `write: "PUT /?api_key={{.Values.v}}"`, true},
		{".access_token", "", true},
		{".id", `headers: {X-Project: "{{.Values.v}}"}`, false},
		{".name", `write: "PUT /{{.Values.v}}"`, false},
		{".next_page_token", "", false},
	} {
		r, _ := learning(test.description, nil)
		r.LearnSaved("v", test.source, token)
		if got := r.Text(token); (got != token) != test.isRedacted {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestTokensInContainersAreLearned(t *testing.T) {
	const value = "9f3a7c21e5b84d06"
	for format, want := range map[string]bool{
		`{"token": {"value": "%s"}}`: true, `{"tokens": ["%s"]}`: true, `<r><token>%s</token></r>`: true,
		`{"token": {"user_id": "%s"}}`: false, `{"orders": ["%s"]}`: false,
	} {
		r, _ := learning("", nil)
		r.LearnNamed(fmt.Sprintf(format, value))
		if got := r.Text(value); (got != value) != want {
			t.Errorf("%s: got %s", format, got)
		}
	}
}
