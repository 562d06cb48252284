package secret_test

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"chaosctl/internal/input/secret"
)

var (
	marked      = regexp.MustCompile(`(?s)«.*?»`)
	placeholder = regexp.MustCompile(secret.Placeholder(`\w+?`))
)

// wantWithheld takes a text in which «» encloses all that must go.
func wantWithheld(t *testing.T, text string, settingsOf func(string) secret.Settings) {
	t.Helper()
	settings := settingsOf(strings.NewReplacer("«", "", "»", "").Replace(text))
	found := secret.Detect(settings)
	public := found.Public.Descriptions[0] + found.Public.Compose
	if got, want := placeholder.ReplaceAllString(public, "*"), marked.ReplaceAllString(text, "*"); got != want {
		t.Errorf("got %s\nwant %s", public, want)
	}
	if restored := found.ByName.Reveal(found.Public); !reflect.DeepEqual(restored, settings) {
		t.Errorf("%s is restored as %+v", text, restored)
	}
	if again := secret.Detect(found.Public); !reflect.DeepEqual(again.Public, found.Public) {
		t.Errorf("%s becomes %+v", public, again.Public)
	}
}

func TestCredentialsOfADescriptionAreWithheld(t *testing.T) {
	for _, text := range []string{
		`write: {headers: {Authorization: "Bearer «VALUE»"}}`,
		`write: {headers: {Authorization: 'Basic {{base64 "ann:«VALUE»"}}'}}`,
		`write: {headers: {Authorization: 'Basic {{base64 .Vars.user ":«VALUE»"}}'}}`,
		`write: {headers: {Cookie: "«a=b; id=VALUE»"}}`,
		"write:\r\n  headers:\r\n    X-Api-Key: >-\r\n      «VALUE»\r\n",
		"vars: {y: {default: «VALUE»}}\nwrite: {headers: {X-Api-Key: '{{.Vars.y}}'}}",
		"node: {env: {A: &p «VALUE», DB_PASSWORD: *p}}",
		`write: {request: "PUT /{{.Key}}?w=2&api_key=«VALUE»&a=b"}`,
		`login: {body: "password=«VALUE»&user={{.Key}}"}`,
		`login: {body: '{"user": "ann", "password": "«VALUE»"}'}`,
		`write: {command: "psql postgres://ann:«VALUE»@{{.Host}}/db"}`,
		`write: {command: "curl -H 'X-Auth: «VALUE»' {{.Host}}"}`,
		`write: {command: "curl -u ann:«VALUE» {{.Host}}"}`,
		`write: {command: "mysql -h {{.Host}} -p«VALUE»"}`,
		`roles: {cache: {system: redis, settings: {requirepass: «VALUE»}}}`,
		"node:\n  files:\n    app.ini: |\n      USER = ann\n      PASSWD = «VALUE»\n",
		`node: {files: {a.yaml: "db:\n  password: |\n    «VALUE»\n"}}`,
		"node:\n  files:\n    a.yaml: |\n      - name: DB_PASSWORD\n        value: «VALUE»\n",
		`setup: {body: '{"type": "password", "value": "«VALUE»"}'}`,
		`node: {files: {.pgpass: "{{.Host}}:{{.Port}}:*:app:«VALUE»\n"}}`,
		`write: {command: "sshpass -p «VALUE» ssh db"}`,
		`name: x # was https://ann:«VALUE»@example.com`,
		`«write: {headers: [VALUE»`,
	} {
		for _, value := range []string{"made-up-4711", "swordfish", "zq7"} {
			wantWithheld(t, strings.ReplaceAll(text, "VALUE", value), inDescription)
		}
	}
	for _, text := range []string{
		`db: {system: postgres, env: {POSTGRES_PASSWORD: «postgres», URL: "postgres://postgres:«postgres»@db/postgres"}}`,
		`node: {env: {DB_PASSWORD: «x7Kq92ab»}, command: "app «x7Kq92ab»"}`,
		`node: {env: {DB_PASSWORD: "«Zq82»{{.Node}}"}}`,
		`node: {env: {DB_PASSWORD: '«it''s-x7Kq92ab»', STRIPE_SECRET_KEY: "«a\"x7Kq92ab»"}}`,
		`node: {command: "app «sk_live_madeUpForTests» nats://«s3cr3tT0ken»@bus"}`,
		"node:\n  files:\n    k: |\n      «-----BEGIN PRIVATE KEY-----\n      bWFkZSB1cA==\n      -----END PRIVATE KEY-----»\n",
		`node: {command: "app postgres://shop@{{.Hosts.db}}/shop --token-ttl 30s", env: {AUTH: trust, PASSWORD_FILE: /run/Key7}}`,
		"vars: {token: {secret: true, env: API_TOKEN}, session: redis}\nheaders: {Authorization: 'Bearer {{.Vars.token}}'}",
		`node: {command: "app -engine mariadb -poll 1s && mysql -p«x7Kq92ab»"}`,
		`operations: {token: POST /token, reset_password: {request: POST /reset, save: {token: .access_token}}}`,
		`headers: {Cookie: "session={{.Values.s}}", Authorization: 'Basic {{base64 "admin:" .Values.password}}'}`,
	} {
		wantWithheld(t, text, inDescription)
	}
}

func inDescription(text string) secret.Settings { return secret.Settings{Descriptions: []string{text}} }

func TestCredentialsOfComposeAreWithheld(t *testing.T) {
	for _, service := range []string{
		`{"image":"postgres","container":{"Env":["POSTGRES_PASSWORD=«postgres»","POSTGRES_USER=postgres"]}}`,
		`{"container":{"Env":["SECRET_KEY_BASE=«a\u0026b\"9f3a7c21»","URL=amqp://a:«guest»@mq"]}}`,
		`{"container":{"Cmd":["serve","--password","«swordfish»"]}}`,
		`{"container":{"Health":{"Test":["CMD","redis-cli","-a","«swordfish»","ping"]}}}`,
		`{"build":{"flags":["--build-arg=NPM_TOKEN=«x7Kq92ab»"]}}`,
		`{"container":{"Mounts":[{"Target":"/x","File":{"Content":"«first»\n«swordfish»","IsSecret":true}}]}}`,
	} {
		wantWithheld(t, `{"services":[`+service+`]}`, func(text string) secret.Settings {
			return secret.Settings{Descriptions: []string{""}, Compose: text}
		})
	}
}

func TestVarIsWithheldWhereverItStands(t *testing.T) {
	const password = `x7"Kq92ab`
	settings := secret.Settings{
		Descriptions: []string{""}, Compose: `{"services":[{"container":{"Cmd":["serve","x7\"Kq92ab"]}}]}`,
		Set: map[string]string{"password": password, "args": "-x " + password, "mode": "fast"},
	}
	found := secret.Detect(settings)
	if public := found.Public; !found.InVar("password") || !found.InVar("args") || found.InVar("mode") || strings.Contains(public.Compose, "Kq92") {
		t.Errorf("got %+v", public)
	}
	if restored := found.ByName.Reveal(found.Public); !reflect.DeepEqual(restored, settings) {
		t.Errorf("got %+v", restored)
	}
}

func TestEditedDescriptionFillsOnlyItsOwnPlaceholders(t *testing.T) {
	const (
		keys     = `node: {command: "app --token a1B2c3d4", env: {DB_PASSWORD: first, URL: "redis://:second@cache"}}`
		alice    = "- psql -c \"CREATE USER alice PASSWORD 'first'\"\n"
		bob      = "- psql -c \"CREATE USER bob PASSWORD 'second'\"\n"
		carol    = "- psql -c \"CREATE USER carol PASSWORD 'third'\"\n"
		urls     = "command: app --db postgres://app:first@db --mq amqp://app:second@mq"
		database = "node: {command: app --database app123, env: {DB_PASSWORD: app123}}"
	)
	for _, c := range []struct{ stored, edited, want string }{
		{keys, "# fixed\nnode:\n  env: {SMTP_PASSWORD: other, URL: 'redis://:second@db', DB_PASSWORD: first}\n  command: app --sync --token a1B2c3d4", keys},
		{keys, strings.Replace(keys, "first", "rotated", 1), strings.Replace(keys, "first", "rotated", 1)},
		{alice + bob, carol + alice + bob, alice + bob},
		{alice + bob, bob + alice, alice + bob},
		{alice + bob, bob, strings.Replace(alice, "first", "*", 1) + bob},
		{urls, strings.Replace(urls, "app --db", "app --audit postgres://app:third@audit --db", 1), urls},
		{database, database, database},
		{database, strings.Replace(database, "PASSWORD: app123", "PASSWORD: rotated77", 1), strings.ReplaceAll(database, "app123", "*")},
	} {
		public := secret.Detect(inDescription(c.stored)).Public
		filled := secret.Detect(inDescription(c.edited)).Refill(public).Reveal(public).Descriptions[0]
		if got := placeholder.ReplaceAllString(filled, "*"); got != c.want {
			t.Errorf("from %s\ngot  %s\nwant %s", c.edited, got, c.want)
		}
	}
}

func TestTextOfAServiceLosesTheCredentialsThatItSpellsOut(t *testing.T) {
	r := secret.NewRedactor().Learning()
	for _, text := range []string{
		"cannot connect to postgres://app:«swordfish»@db/app", `{"access_token": "«9f3a7c21e5b84d06»"}`, "login password=«orders» user=ann",
		"password authentication failed", `Put "http://10.0.0.1:80/keys/chaos-c1-w17": signal: killed`, "token: expired",
		`drop_acks(request="POST /auth/token",for=500ms) had no effect`,
	} {
		got := r.Text(strings.NewReplacer("«", "", "»", "").Replace(text))
		if want := marked.ReplaceAllLiteralString(text, secret.Marker); got != want || r.Text(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if r.Finds("SET secret:config") || r.HasSecrets() {
		t.Error("the redactor takes a name for a secret")
	}
}

func BenchmarkRedactLog(b *testing.B) {
	log := strings.Repeat(`2027-01-02T03:04:05Z INFO request method=PUT path=/keys/chaos-c1-w17 key=chaos-c1-w17 status=201 took=1.2ms`+"\n", 1000)
	r := secret.NewRedactor().Learning()
	b.SetBytes(int64(len(log)))
	for b.Loop() {
		r.Text(log)
	}
}
