package chatexport

import (
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
)

const roleUser = "user"

// Message is one message of a participant.
type Message struct {
	Role string // "user", "assistant" or a name
	Text string // not blank
}

// Conversation is a list of messages, oldest first.
type Conversation struct {
	Title     string // may be empty
	CreatedAt string // as in the export, normally RFC 3339; empty if unknown
	Messages  []Message
}

// addMessage ignores blank messages.
func (c *Conversation) addMessage(role, text string) {
	if strings.TrimSpace(memory.Sanitize(text)) == "" {
		return
	}
	switch role {
	case "human":
		role = roleUser
	case "":
		role = "unknown"
	}
	c.Messages = append(c.Messages, Message{role, text})
}

// maxTitle limits the title of the memory made from a conversation, in bytes.
const maxTitle = 100

// MemoryTitle returns the title on one line. Without a title it uses the first message of the user, or else the
// first message.
func (c Conversation) MemoryTitle() string {
	title := strings.TrimSpace(memory.Sanitize(c.Title))
	if title == "" && len(c.Messages) > 0 {
		first := max(0, slices.IndexFunc(c.Messages, func(m Message) bool { return m.Role == roleUser }))
		title = strings.TrimSpace(memory.Sanitize(c.Messages[first].Text))
	}
	return clip.Head(strings.ReplaceAll(title, "\n", " "), maxTitle)
}

// MemoryContent returns the messages as text, which may be too long for one memory.
func (c Conversation) MemoryContent() string {
	var b strings.Builder
	for _, m := range c.Messages {
		b.WriteString("[" + memory.Sanitize(m.Role) + "]: " + memory.Sanitize(m.Text) + "\n")
	}
	return b.String()
}

// MemoryTime returns the creation time, or now if it is unknown.
func (c Conversation) MemoryTime(now time.Time) string {
	if _, err := memory.ParseTime(c.CreatedAt); err != nil {
		return memory.FormatTime(now)
	}
	return c.CreatedAt
}
