package cli_test

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

// wantRefusal checks that a server ends by itself with an error, and does not print the key.
func wantRefusal(t *testing.T, cmd *exec.Cmd, want string) {
	t.Helper()
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(10*time.Minute, func() { cmd.Process.Kill() }).Stop()
	status := exitStatus(t, cmd.Wait())
	if _, message, _ := strings.Cut(out.String(), "Error: "); status != 1 || !strings.Contains(message, want) || strings.Contains(out.String(), "s3cret") {
		t.Errorf("%q: exit status %d, want 1 and an error with %q:\n%s", cmd.Args[1:], status, want, &out)
	}
}

func TestServersRefuseConfig(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		text, want  string
		onlyKeyless bool // with a key from elsewhere, the server starts
	}{
		"below a table":         {text: "db = 'm.db'\n\n[ttl]\nmid_ttl_secs = 9\napi_key = 's3cret'\n", want: `line 5: the setting "api_key" is unknown in the table "ttl"`},
		"below scoring":         {text: "[scoring]\r\napi_key = 's3cret'\r\n", want: "line 2: "},
		"array of tables":       {text: "[[a]]\nb = 1\n[[a]]\napi_key = 's3cret'\n", want: "line 4: "},
		"inline table":          {text: "\nserver = {port = 1, apiKey = 's3cret'}\n", want: "line 2: "},
		"dotted":                {text: "\n\napi.key = 's3cret'\n", want: "line 3: "},
		"hyphen":                {text: "api-key = 's3cret'", want: `line 1: the setting "api-key" is unknown`},
		"swapped letters":       {text: "api_kye = '''\ns3cret\n'''", want: `the setting "api_kye"`},
		"plural":                {text: "api_keys = [\n's3cret',\n]", want: "line 1: "},
		"twice":                 {text: "api_key = 's3cret'\nAPI_KEY = ''", want: "line 2: "},
		"name of variable":      {text: "AI_MEMORY_API_KEY = 's3cret'", want: "line 1: ", onlyKeyless: true},
		"name of flag":          {text: "api_key_file = 's3cret'", want: "line 1: ", onlyKeyless: true},
		"token":                 {text: "[auth]\ntoken = 's3cret'", want: "line 2: ", onlyKeyless: true},
		"invalid TOML":          {text: "tier = 'smart'\napikey: s3cret\n", want: "line 2: invalid TOML"},
		"wrong type":            {text: "[ttl]\nshort_ttl_secs = 's3cret'\n", want: "line 2: ttl.short_ttl_secs must be a whole number"},
		"Latin-1":               {text: "api_key = 's3cret'\n# caf\xe9\n", want: "line 2: the byte 0xE9 is not valid UTF-8"},
		"UTF-16 without a mark": {text: "k\x00=\x00", want: "UTF-16 without a byte-order mark"},
		"appended UTF-16":       {text: "# a\nk\x00=\x00", want: "line 2: the byte 0x00"},
		"CR only":               {text: "# a\rapi_key = 's3cret'\r", want: "invalid TOML"},
		"too long":              {text: strings.Repeat("#", 1<<20+1), want: "more than the limit of 1048576 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantRefusal(t, commandWithConfig(t, test.text, "serve", "--port", "0"), test.want)
			wantRefusal(t, commandWithConfig(t, test.text, "mcp", "--http", "127.0.0.1:0"), test.want)
			if test.onlyKeyless {
				startOnFreePort(t, commandWithConfig(t, test.text, "serve", "--api-key", "k"))
			} else {
				wantRefusal(t, commandWithConfig(t, test.text, "serve", "--port", "0", "--api-key", "k"), test.want)
			}
			if out, err := commandWithConfig(t, test.text, "stats").CombinedOutput(); err != nil || !strings.Contains(string(out), test.want) {
				t.Errorf("stats: %v, want only a warning with %q:\n%s", err, test.want, out)
			}
		})
	}
}

func TestConfigBehindBrokenLink(t *testing.T) {
	t.Parallel()
	for _, link := range []string{".config/ai-memory/config.toml", ".config/ai-memory"} {
		serve := func(args ...string) *exec.Cmd {
			cmd := commandWithConfig(t, "", append([]string{"serve"}, args...)...)
			path := filepath.Join(cmd.Dir, link)
			if err := errors.Join(os.RemoveAll(path), os.Symlink("missing", path)); err != nil {
				t.Fatal(err)
			}
			return cmd
		}
		wantRefusal(t, serve("--port", "0"), "may contain an api_key but cannot be read")
		startOnFreePort(t, serve("--api-key", "k"))
	}
}

func TestConfigEncodings(t *testing.T) {
	t.Parallel()
	for name, e := range map[string]encoding.Encoding{
		"UTF-8 with BOM":    unicode.UTF8BOM,
		"UTF-16LE with BOM": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE with BOM": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		text, err := e.NewEncoder().String("# café\r\napi_key = \"s3cret\"\r\n")
		if err != nil {
			t.Fatal(err)
		}
		p := startOnFreePort(t, commandWithConfig(t, text, "serve"))
		for key, want := range map[string]int{"": http.StatusUnauthorized, "s3cret": http.StatusOK} {
			if got, _ := p.request(t, http.MethodGet, "/api/v1/stats", key, ""); got != want {
				t.Errorf("%s, key %q: status %d, want %d", name, key, got, want)
			}
		}
	}
}

// TestHarmlessConfig has the settings of ai-memory 0.6.0 that have no effect, and unknown ones.
func TestHarmlessConfig(t *testing.T) {
	t.Parallel()
	const text = `# api_key = "none"
embed_url = "http://localhost:11434"
embedding_model = "mini_lm_l6_v2"
cross_encoder = true
default_namespace = "api_key"
max_memory_mb = 4096
max_tokens = 5
api_url = "x"
"\u001b[2J" = 1
[scoring]
half_life_days_short = 7.0
half_life_days_mid = 30.0
half_life_days_long = 365.0
legacy_scoring = false
[ttl]
db = "other.db"
[display]
sort_key = "title"
`
	cmd := commandWithConfig(t, text, "serve")
	p := startOnFreePort(t, cmd)
	waitFor(t, func() bool { return strings.Contains(p.output.String(), "sort_key") })
	var got []string
	for line := range strings.Lines(p.output.String()) {
		if warning, ok := strings.CutPrefix(line, "ai-memory: warning: "+cmd.Dir+"/.config/ai-memory/config.toml: "); ok {
			got = append(got, warning)
		}
	}
	const want = `line 7: the setting "max_tokens" is unknown
line 8: the setting "api_url" is unknown
line 9: the setting "\x1b[2J" is unknown
line 16: the setting "db" is unknown in the table "ttl"
line 17: the setting "display" is unknown
line 18: the setting "sort_key" is unknown in the table "display"
`
	if strings.Join(got, "") != want {
		t.Errorf("want the warnings\n%s\nin\n%s", want, p.output)
	}
}
