package chatexport_test

import (
	"fmt"
	"testing"

	"chaosctl/server/internal/chatexport"
	"chaosctl/server/internal/memory"
)

// fuzzFormat reads arbitrary text. Every conversation must give a valid memory.
func fuzzFormat(f *testing.F, format chatexport.Format, seeds ...string) {
	f.Helper()
	for _, seed := range seeds {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		found, err := readAll(t, format, writeExport(t, format, string(text)))
		if err != nil {
			if err.Error() == "" {
				t.Error("empty error message")
			}
			return
		}
		for _, c := range found {
			if err := validate(c.MemoryTitle(), memory.SplitContent(c.MemoryContent())[0]); err != nil || len(c.Messages) == 0 {
				t.Errorf("%v of %d messages: %+v", err, len(c.Messages), c)
			}
			if c.CreatedAt != "" && format != chatexport.Claude {
				if _, err := memory.ParseTime(c.CreatedAt); err != nil {
					t.Error(err)
				}
			}
		}
	})
}

func FuzzClaude(f *testing.F) {
	const messages = `"chat_messages":[{"sender":"human","text":"hi"},{"role":"assistant","content":[{"text":"a"},"b"]}]`
	fuzzFormat(f, chatexport.Claude, fmt.Sprintf(`{"name":"n","created_at":"2024-03-01T10:00:00Z",%s}`, messages)+"\n\n{}",
		`{"mapping":{"b":{"message":{"role":"user","content":"hi","create_time":1.5}}}}`, `[{`+messages+`}]`)
}

func FuzzChatGPT(f *testing.F) {
	fuzzFormat(f, chatexport.ChatGPT, `[{"title":"Soup","create_time":1700000000.25,"mapping":{"z":{"message":{"author":{"role":"user"},`+
		`"content":{"parts":["a",{"image":1},"b"]},"create_time":2}},"w":{"message":null}}}]`, `[]`)
}

func FuzzSlack(f *testing.F) {
	fuzzFormat(f, chatexport.Slack, `[{"user":"U1","text":"hello","ts":"1704100000.000100"},{"username":"bot","text":"beep"},{"text":""},5]`)
}
