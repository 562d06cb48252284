// These tests compute a lot in one goroutine.
//ci:race never

package chatexport_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/chatexport"
	"chaosctl/server/internal/memory"
	"chaosctl/test/support/needs"
)

// writeFiles creates files in a new folder and returns its path.
func writeFiles(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// writeExport writes an export with one file. For Slack that is one day of one channel.
func writeExport(t testing.TB, f chatexport.Format, text string) string {
	t.Helper()
	if f == chatexport.Slack {
		return writeFiles(t, map[string]string{"general/2024-01-01.json": text})
	}
	return filepath.Join(writeFiles(t, map[string]string{"export": text}), "export")
}

func readAll(t testing.TB, f chatexport.Format, path string) ([]chatexport.Conversation, error) {
	t.Helper()
	var found []chatexport.Conversation
	err := f.Read(path, func(c chatexport.Conversation) { found = append(found, c) })
	return found, err
}

func single(title, created string, messages ...chatexport.Message) []chatexport.Conversation {
	return []chatexport.Conversation{{Title: title, CreatedAt: created, Messages: messages}}
}

// TestRead covers the formats of ai-memory 0.6.0 and variations found in real exports.
func TestRead(t *testing.T) {
	t.Parallel()
	type message = chatexport.Message
	hi := message{Role: "user", Text: "hi"}
	for name, test := range map[string]struct {
		format chatexport.Format
		text   string
		want   []chatexport.Conversation
	}{
		"sender and text": {
			chatexport.Claude, `{"name":"n","created_at":"2024-03-01T10:00:00Z","chat_messages":[{"sender":"human","text":"hi"},{"sender":"assistant","text":"ho"}]}`,
			single("n", "2024-03-01T10:00:00Z", hi, message{"assistant", "ho"}),
		},
		"role and content": {
			chatexport.Claude, `{"title":"n","chat_messages":[{"role":"human","content":[{"type":"text","text":"a"},"b",{"type":"image"},null,3]},{"role":"x","content":"c"}]}`,
			single("n", "", message{"user", "a\nb"}, message{"x", "c"}),
		},
		"blank lines and CRLF": {
			chatexport.Claude, "\r\n \n" + `{"chat_messages":[{"text":"hi","sender":"human"}]}` + "\r\n\n" + `{"chat_messages":[{"text":"x"}]}`,
			append(single("", "", hi), single("", "", message{"unknown", "x"})...),
		},
		"byte order mark": {chatexport.Claude, "\ufeff" + `{"chat_messages":[{"text":"hi","sender":"human"}]}`, single("", "", hi)},
		"array": {
			chatexport.Claude, `[{"name":"n","chat_messages":[{"text":"hi","sender":"human"}]}, 7, {"name":"empty","chat_messages":[]}]`, single("n", "", hi),
		},
		"message tree": {
			chatexport.Claude, `{"name":"n","mapping":{"b":{"message":{"author":{"role":"assistant"},"content":{"parts":["2"]},"create_time":2}},` +
				`"a":{"message":{"role":"human","content":"hi","create_time":1.5}},"s":{"message":{"role":"system","content":"x"}}}}`,
			single("n", "", hi, message{"assistant", "2"}),
		},
		"fields of other types": {
			chatexport.Claude, `{"name":5,"created_at":[],"chat_messages":[7,null,{"sender":{},"text":"x"},{"sender":"human","text":5,"content":{}}]}`,
			single("", "", message{"unknown", "x"}),
		},
		"no messages with text": {chatexport.Claude, `{"chat_messages":[{"sender":"human","text":" \n\u0007"}]}` + "\n{}", nil},
		"empty file":            {chatexport.Claude, "", nil},

		"chatgpt": {
			chatexport.ChatGPT, `[{"title":"Soup","create_time":1700000000,"mapping":{"z":{"message":{"author":{"role":"user"},"content":{"parts":["a",{"image":1},"","b"]},"create_time":2}},` +
				`"y":{"message":{"author":{"role":"user"},"content":{"text":"hi"},"create_time":1}},"x":{"message":{"author":{"role":"system"},"content":{"parts":["s"]}}},"w":{"message":null},"v":{},"u":5}},` +
				`{"title":"empty"}, 5, null]`,
			single("Soup", "2023-11-14T22:13:20+00:00", hi, message{"user", "a\nb"}),
		},
		"order of messages": {
			chatexport.ChatGPT, `[{"mapping":{"b":{"message":{"role":"r","content":"3","create_time":1}},"a":{"message":{"role":"r","content":"2","create_time":1}},"c":{"message":{"role":"r","content":"1"}}}}]`,
			single("", "", message{"r", "1"}, message{"r", "2"}, message{"r", "3"}),
		},
		"fractional seconds": {
			chatexport.ChatGPT, `[{"create_time":1700000000.123456,"mapping":{"a":{"message":{"role":"user","content":"hi"}}}}]`, single("", "2023-11-14T22:13:20.123456+00:00", hi),
		},
		"invalid times": {
			chatexport.ChatGPT, `[{"create_time":-1,"mapping":{"a":{"message":{"role":"user","content":"hi"}}}},{"create_time":1e300,"mapping":{"a":{"message":{"role":"user","content":"hi"}}}},` +
				`{"create_time":"1700000000","mapping":{"a":{"message":{"role":"user","content":"hi","create_time":"x"}}}}]`,
			append(append(single("", "", hi), single("", "", hi)...), single("", "", hi)...),
		},
		"no conversations": {chatexport.ChatGPT, " [] \n", nil},

		"slack": {
			chatexport.Slack, `[{"user":"U1","text":"hello","ts":"1704100000.000100"},{"username":"bot","text":"beep"},{"text":""},{"text":"who","ts":"x"},5]`,
			single("#general", "2024-01-01T09:06:40+00:00", message{"U1", "hello"}, message{"bot", "beep"}, message{"unknown", "who"}),
		},
		"slack without a time": {chatexport.Slack, `[{"user":"U1","text":"a"},{"user":"U1","text":"b","ts":"1704100000"}]`, single("#general", "", message{"U1", "a"}, message{"U1", "b"})},
		"slack, empty day":     {chatexport.Slack, `[]`, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := readAll(t, test.format, writeExport(t, test.format, test.text))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestSlackFolder checks the order of channels and days, and that other files are ignored.
func TestSlackFolder(t *testing.T) {
	t.Parallel()
	dir := writeFiles(t, map[string]string{
		"users.json": "not JSON", "b/2024-01-02.json": `[{"user":"u","text":"second"}]`, "b/2024-01-01.json": `[{"user":"u","text":"first"}]`,
		"b/notes.txt": "ignored", "b/thread.json/x": "ignored", "a/2024-01-01.json": `[{"user":"u","text":"alone"}]`, "empty/x.json": "[]",
	})
	got, err := readAll(t, chatexport.Slack, dir)
	if err != nil {
		t.Fatal(err)
	}
	want := append(single("#a", "", chatexport.Message{Role: "u", Text: "alone"}),
		single("#b", "", chatexport.Message{Role: "u", Text: "first"}, chatexport.Message{Role: "u", Text: "second"})...)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestInvalidExports checks that errors name the problem and its place.
func TestInvalidExports(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const good = `{"chat_messages":[{"text":"hi"}]}` + "\n"
	for name, test := range map[string]struct {
		format     chatexport.Format
		text, want string
	}{
		"invalid line":           {chatexport.Claude, good + "\n" + good + "{nope\n", "invalid JSON on line 4: invalid character"},
		"truncated line":         {chatexport.Claude, good + good[:9], "invalid JSON on line 2: unexpected end"},
		"line without an object": {chatexport.Claude, "7", "invalid JSON on line 1: "},
		"line too long":          {chatexport.Claude, good + strings.Repeat(" ", 64<<20), "line 2 has more than 67108864 bytes"},
		"invalid array":          {chatexport.Claude, `[{"name":"n"},`, "invalid JSON in Claude export: unexpected EOF"},
		"object":                 {chatexport.ChatGPT, `{}`, "expected JSON array at top level"},
		"empty file":             {chatexport.ChatGPT, ``, "invalid JSON in ChatGPT export: unexpected EOF"},
		"not JSON":               {chatexport.ChatGPT, `nope`, "invalid JSON in ChatGPT export: invalid character"},
		"truncated array":        {chatexport.ChatGPT, `[{"title":"x"}`, "invalid JSON in ChatGPT export: unexpected EOF"},
		"truncated conversation": {chatexport.ChatGPT, `[{"title":`, "invalid JSON in ChatGPT export: unexpected EOF"},
		"second value":           {chatexport.ChatGPT, `[] []`, "invalid JSON in ChatGPT export: unexpected data after the array"},
		"trailing text":          {chatexport.ChatGPT, `[] x`, "invalid JSON in ChatGPT export: invalid character"},
		"deep nesting":           {chatexport.ChatGPT, strings.Repeat("[", 20_000), "invalid JSON in ChatGPT export: "},
		"day without a list":     {chatexport.Slack, `{}`, "general/2024-01-01.json: json: cannot unmarshal object"},
		"invalid day":            {chatexport.Slack, `[`, "general/2024-01-01.json: unexpected end"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, err := readAll(t, test.format, writeExport(t, test.format, test.text)); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

func TestInvalidPaths(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	missing := filepath.Join(dir, "missing")
	for _, test := range []struct {
		format     chatexport.Format
		path, want string
	}{
		{chatexport.Claude, missing, "failed to read Claude export: " + missing},
		{chatexport.Claude, dir, "failed to read Claude export: " + dir},
		{chatexport.ChatGPT, missing, "failed to read ChatGPT export: " + missing},
		{chatexport.ChatGPT, dir, "failed to read ChatGPT export: " + dir},
		{chatexport.Slack, missing, "Slack export path must be a directory: " + missing},
		{chatexport.Slack, writeExport(t, chatexport.Claude, "x"), "Slack export path must be a directory: "},
		{"mbox", dir, "invalid format: mbox (use claude, chatgpt, slack)"},
	} {
		if _, err := readAll(t, test.format, test.path); err == nil || !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("%s %s: got %v, want %q", test.format, test.path, err, test.want)
		}
	}
}

func TestFormats(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]chatexport.Format{"claude": chatexport.Claude, "ChatGPT": chatexport.ChatGPT, "SLACK": chatexport.Slack} {
		if got, err := chatexport.ParseFormat(name); got != want || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	for _, name := range []string{"", "claude ", "gpt"} {
		if got, err := chatexport.ParseFormat(name); err == nil || err.Error() != "invalid format: "+name+" (use claude, chatgpt, slack)" {
			t.Errorf("%q: got %q, %v", name, got, err)
		}
	}
	for _, f := range chatexport.Formats() {
		if got, want := f.Source()+" "+f.DefaultNamespace(), fmt.Sprintf("mine-%s %s-export", f, f); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestMemoryFields checks that every conversation gives a valid memory.
func TestMemoryFields(t *testing.T) {
	t.Parallel()
	type message = chatexport.Message
	long := strings.Repeat("é", 60)
	for name, test := range map[string]struct {
		of            chatexport.Conversation
		title, prefix string
		size          int // of the content; 0 for len(prefix)
	}{
		"plain":                             {chatexport.Conversation{Title: "t", Messages: []message{{"user", "a\nb"}, {"x", "c"}}}, "t", "[user]: a\nb\n[x]: c\n", 0},
		"title from the first user message": {chatexport.Conversation{Messages: []message{{"assistant", "a"}, {"user", " b "}}}, "b", "[assistant]: a\n[user]:  b \n", 0},
		"title from the first message":      {chatexport.Conversation{Title: " \u0007", Messages: []message{{"u1", "first\nline"}}}, "first line", "[u1]: first\nline\n", 0},
		"long title":                        {chatexport.Conversation{Title: "x" + long, Messages: []message{{"u", "a"}}}, "x" + strings.Repeat("é", 49), "[u]: a\n", 0},
		"control characters":                {chatexport.Conversation{Title: "a\tb\r\x00c", Messages: []message{{"u\x1b", "a\r\n\x85b\xff\t"}}}, "a\tbc", "[u]: a\nb\t\n", 0},
		"long content": {
			chatexport.Conversation{Title: "t", Messages: []message{{"u", strings.Repeat("é", 40_000)}, {"u", "more"}}}, "t", "[u]: éé", 80_016,
		},
	} {
		title, content := test.of.MemoryTitle(), test.of.MemoryContent()
		if test.size == 0 {
			test.size = len(test.prefix)
		}
		if title != test.title || !strings.HasPrefix(content, test.prefix) || len(content) != test.size {
			t.Errorf("%s: got %q, %d bytes %.40q, want %q, %d bytes %q", name, title, len(content), content, test.title, test.size, test.prefix)
		}
		if err := validate(title, memory.SplitContent(content)[0]); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for created, want := range map[string]string{
		"": "2026-01-02T03:04:05+00:00", "yesterday": "2026-01-02T03:04:05+00:00",
		"2024-03-01T10:00:00Z": "2024-03-01T10:00:00Z", "2024-03-01T10:00:00.5+02:00": "2024-03-01T10:00:00.5+02:00",
	} {
		if got := (chatexport.Conversation{CreatedAt: created}).MemoryTime(now); got != want {
			t.Errorf("%q: got %q, want %q", created, got, want)
		}
	}
}

func validate(title, content string) error {
	if err := memory.ValidateTitle(title); err != nil {
		return err
	}
	return memory.ValidateContent(content)
}
