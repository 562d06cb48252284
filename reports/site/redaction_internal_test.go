package site

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"chaosctl/internal/input/secret"
)

type storedSettings struct {
	Definition string            `json:"system_definition"`
	Compose    string            `json:"system_compose"`
	Set        map[string]string `json:"set"`
	FaultFiles []storedFile      `json:"fault_files"`
}

type storedFile struct {
	Text string `json:"text"`
}

func redactionOf(s storedSettings) redaction {
	text, _ := json.Marshal(s)
	return newRedaction(secret.StoredSettings(text))
}

func publishedSettings(t *testing.T, s storedSettings) (stored, published string) {
	t.Helper()
	text, _ := json.Marshal(s)
	file, err := redactionOf(s).file("campaign.json", strings.NewReader(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	copied, _ := io.ReadAll(file)
	if !json.Valid(copied) {
		t.Errorf("invalid JSON: %s", copied)
	}
	return string(text), string(copied)
}

func TestUnmarkedCredentialsAreLeftOut(t *testing.T) {
	t.Parallel()
	for _, description := range []string{
		`write: {headers: {Authorization: "Bearer VALUE"}}`,
		`write: {headers: {authorization: "Bearer {{.Vars.x}}"}}`,
		`write: {headers: {Authorization: 'Basic {{base64 "ann:VALUE"}}'}}`,
		`write: {headers: {Cookie: "a=b; id=VALUE"}}`,
		"write:\n  headers:\n    X-Api-Key: >-\n      VALUE\n",
		"vars: {y: {default: VALUE}}\nwrite: {headers: {X-Api-Key: '{{.Vars.y}}'}}",
		`write: {request: "PUT /{{.Key}}?w=2&access_token=VALUE"}`,
		`write: {request: "PUT /{{.Key}}?apikey={{ .Vars.x }}"}`,
		`write: {command: "psql postgres://ann:VALUE@{{.Host}}/db"}`,
		`write: {command: "curl -H 'X-Auth: VALUE' {{.Host}}"}`,
		`write: {command: "curl -u ann:{{.Vars.x}} {{.Host}}"}`,
		`node: {env: {PGPASSWORD: VALUE}}`,
		`vars: {password: VALUE}`,
		`name: x # was https://ann:VALUE@example.com`,
		`write: {headers: [VALUE`,
	} {
		for _, value := range []string{"made-up-4711", "zq7"} {
			s := storedSettings{Definition: strings.ReplaceAll(description, "VALUE", value)}
			if s.Definition == description {
				s.Set = map[string]string{"x": value}
			}
			asFaultFile := storedSettings{Set: s.Set, FaultFiles: []storedFile{{s.Definition}}}
			for _, settings := range []storedSettings{s, asFaultFile} {
				if _, got := publishedSettings(t, settings); strings.Contains(got, value) {
					t.Errorf("the site has %s", got)
				}
			}
		}
	}
}

func TestOnlyRandomValuesAreLeftOutOfDoubtfulPlaces(t *testing.T) {
	t.Parallel()
	for _, description := range []string{
		`write: {headers: {X-Tenant: '{{index .Vars "x"}}'}}`,
		"node: {env: &h {X-Tenant: '{{.Vars.x}}'}}\nwrite: {headers: {<<: *h}}",
		`write: {command: "nats -s nats://{{.Vars.x}}@{{.Host}}"}`,
	} {
		for value, isPublished := range map[string]bool{"made-up-4711": false, "acme": true} {
			_, got := publishedSettings(t, storedSettings{Definition: description, Set: map[string]string{"x": value}})
			if strings.Contains(got, value) != isPublished {
				t.Errorf("with %s, the site has %s", value, got)
			}
		}
	}
}

func TestOtherSettingsArePublished(t *testing.T) {
	t.Parallel()
	stored, published := publishedSettings(t, storedSettings{
		Definition: `vars: {w: 2, token: {secret: true, env: API_TOKEN}}
leader: {request: "GET /?key=leader"}
write: {request: "PUT /?key={{.Key}}&w={{.Vars.w}}", headers: {Content-Type: application/json, Authorization: "Bearer {{.Vars.token}}"}}`,
		Set: map[string]string{"w": "quorum"},
	})
	if published != stored {
		t.Errorf("got %s, want %s", published, stored)
	}
}

func TestRedactionKeepsSyntax(t *testing.T) {
	t.Parallel()
	r := redactionOf(storedSettings{Set: map[string]string{"token": "123456", "password": "section"}})
	for got, want := range map[string]string{
		r.jsonText(`{"section":[123456,"a 123456"],"e":"\"section\""}`):                     `{"section":[123456,"a [redacted]"],"e":"\"[redacted]\""}`,
		r.page(`<style>section{}</style><section title="123456">&lt;section&gt;</section>`): `<style>section{}</style><section title="[redacted]">&lt;[redacted]&gt;</section>`,
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCredentialsOfComposeAreLeftOutOfLogs(t *testing.T) {
	t.Parallel()
	for container, want := range map[string]string{
		`{"Mounts": [{"Target": "/x", "File": {"Content": "swordfish\n", "IsSecret": true}}]}`:      "[redacted]",
		`{"Mounts": [{"Target": "/x", "File": {"Content": "first\nswordfish", "IsSecret": true}}]}`: "[redacted]",
		`{"Mounts": [{"Target": "/db_password", "File": {"Content": "swordfish"}}]}`:                "[redacted]",
		`{"Mounts": [{"Target": "/x", "File": {"Content": "a = 1\npassword = 'swordfish'"}}]}`:      "[redacted]",
		`{"Mounts": [{"Target": "/x", "File": {"Content": "name: swordfish"}}]}`:                    "swordfish",
		`{"Cmd": ["serve", "postgres://ann:swordfish@db"]}`:                                         "[redacted]",
		`{"Entrypoint": ["serve", "--password=swordfish"]}`:                                         "[redacted]",
		`{"Env": ["DB_PASSWORD=swordfish"]}`:                                                        "[redacted]",
	} {
		r := redactionOf(storedSettings{Compose: `{"Services": [{"Container": ` + container + `}]}`})
		log, err := r.file("node0.log", strings.NewReader("swordfish"))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := io.ReadAll(log); string(got) != want {
			t.Errorf("%s: got %s, want %s", container, got, want)
		}
	}
}

func TestShortComposeSecretIsLeftOutOfSettings(t *testing.T) {
	t.Parallel()
	_, published := publishedSettings(t, storedSettings{
		Compose: `{"Services": [{"Container": {"Mounts": [{"File": {"Content": "zq7", "IsSecret": true}}]}}]}`,
		Set:     map[string]string{"PIN": "zq7"},
	})
	if strings.Contains(published, "zq7") {
		t.Errorf("the site has %s", published)
	}
}
