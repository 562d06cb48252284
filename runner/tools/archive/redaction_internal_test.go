package archive

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// In each text, «» encloses all that must go.
func TestOnlyCredentialsAreRedacted(t *testing.T) {
	for name, texts := range map[string][]string{
		"conf/a.yaml": {
			"password: «swordfish»", "  db_password: «correct horse, battery» # old", `password: "«pa$$w0rd»"`, `secret: '«$ecret7X»'`,
			"stripe_key: «zq81Lmv0PqA7»", "- DB_PASS=«a&b;c»", "url: postgres://postgres:«postgres»@db/postgres", "x: ${DB_PASSWORD:-«orders»}",
			`{"password": "«orders»", "table": "orders"}`, "db: {password: «orders», user: ann}", "\ufeffpassword: «orders»\r\n",
			"password: ${DB_PASSWORD}", `password: "{{.Vars.password}}"`, "password: {env: X, secret: true}", "save: {token: .access_token}",
			"auth: scram-sha-256", "password_file: /run/secrets/db", "primary_key: order2line", "token_ttl: 3600s", `"jsonwebtoken": "^9.0.2"`,
			"url: http://db:5432/a@b", "session: redis", `body: '{"password": "{{.Vars.p}}"}'`,
		},
		"conf/a.conf": {"requirepass «foobared»", "user ann on >«orders» ~*", "proxy_pass backend;", "# the password is checked first", "<password>«orders»</password>"},
		"conf/a.sql":  {"CREATE USER a WITH PASSWORD '«orders»';", "CREATE USER a IDENTIFIED BY '«orders»';", "  password text,", "SET password = other"},
		"conf/a.sh":   {"PGPASSWORD=«orders» psql orders", `db --password «orders» --token "$TOKEN"`, "psql --no-password orders", "curl -u ann:«orders» x"},
		"conf/a.py": {
			`p = environ.get("SMTP_PASSWORD", "«orders»")`, `p = getenv("SMTP_PASSWORD") or '«orders»'`, `password: str = "«orders»"`,
			`connect("host=db password=«orders» user=ann")`, `run(["db", "--password", "«orders»"])`, `k = "«sk_test_madeUpForTests»"`,
			`h = {"Authorization": "Bearer «abc123def456»"}`, "token = sha256sum2x", `dsn = "password=" + p + "&x"`, `fields = ["password", "created_at"]`,
			`p = input("Password: ") + "x"`, `q = "WHERE password=%s"`, `u = f"redis://:{password}@db"`, "connect(password=password)",
		},
		"conf/a.js": {`const p = process.env.DB_PASSWORD || "«orders»"`, "const u = `redis://:${p}@db`"},
		"conf/b.js": {
			`smtp.login("ann", "«orders»")`, `{credentials: "same-origin"}`, `hidden ? "password" : "text-field"`, `{password: "VARCHAR(255)"}`,
			`q = "SET password=excluded.password"`, `TOKEN = "[a-z]+"`, `CREDENTIALS = "creds.json"`,
		},
		"conf/package.json": {`"auth-token": "^4.0.0 || ^5.0.0"`, `"@a/secret": "workspace:*"`, `"reset-password": "node reset.js"`},
		"logs/a.log": {
			"jdbc:oracle:thin:app/«orders»@db", "GET /?dsn=postgres%3A%2F%2Fapp%3A«orders»%40db",
			"to postgres://app:«p@ss7word»@db/app", "sent Bearer «abc123def456»\nagain «abc123def456»", "login password=«orders» user=ann",
			`can't log in: {\"password\":\"«orders»\"}`, "Authorization: Basic «YW5uOm9yZGVycw==»", "with password «x7Kq92ab» failed",
			"password authentication failed", "token: expired", "put key=chaos-c1-w17",
		},
	} {
		for _, marked := range texts {
			marker := plainMarker
			if strings.HasPrefix(name, "logs/") {
				marker = "[redacted]"
			}
			packed, _ := pack(t, "command: serve ./conf ./logs", map[string]string{name: strings.NewReplacer("«", "", "»", "").Replace(marked)})
			if want := regexp.MustCompile("«.*?»").ReplaceAllLiteralString(marked, marker); packed[name] != want {
				t.Errorf("%s: got %q, want %q", name, packed[name], want)
			}
		}
	}
}

func TestCredentialsOfFilesThatStayOutAreRedacted(t *testing.T) {
	packed, _ := pack(t, "command: serve ./logs", map[string]string{
		".env":       "export DB_PASSWORD=swordfish\r\nPAYMENTS='zq81Lmv0PqA7' # live\nURL=amqp://a:p%40ss7word@mq\nMODE=production\nDB_HOST=db1a.internal\n",
		"secrets/db": "in-a-folder\n",
		".pgpass":    "db:5432:*:ann:Tr0ub4dor",
		"logs/a.log": "swordfish zq81Lmv0PqA7 p@ss7word Tr0ub4dor in-a-folder production db1a.internal",
	})
	if got := packed["logs/a.log"]; got != strings.Repeat("[redacted] ", 5)+"production db1a.internal" {
		t.Errorf("got %q", got)
	}
}

func TestLinesThatMayHoldACredentialAreListed(t *testing.T) {
	a := newArchive(t, "command: serve a.yaml", map[string]string{"a.yaml": `password: swordfish
port: 8080
login: [ann, swordfish]
secret: |
  the first line is redacted
  but not the next one
token: ${TOKEN}
payments: zq81Lmv0PqA7zq81Lmv0PqA7
# ann's password was hunter
api_keys:
- first
- second
port: 1
`})
	var lines []int
	for _, s := range a.Entries[1].Suspects {
		lines = append(lines, s.Line)
	}
	if !slices.Equal(lines, []int{3, 4, 6, 8, 9, 10, 11, 12}) {
		t.Errorf("got %+v", a.Entries[1].Suspects)
	}
}
