package chatexport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"chaosctl/internal/input/textfile"
)

// readSlack reads a folder with one folder per channel, which holds one file per day. Each channel becomes one
// conversation.
func readSlack(path string, each func(Conversation)) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return fmt.Errorf("Slack export path must be a directory: %s", path) //nolint:staticcheck // as in ai-memory 0.6.0
	}
	channels, err := os.ReadDir(path)
	if err != nil {
		return fmt.Errorf("failed to read Slack export: %w", err)
	}
	for _, channel := range channels {
		if !channel.IsDir() {
			continue
		}
		c, err := readChannel(filepath.Join(path, channel.Name()))
		if err != nil {
			return err
		}
		each(c)
	}
	return nil
}

type slackMessage struct {
	User     lenientString `json:"user"`
	Username lenientString `json:"username"`
	Text     lenientString `json:"text"`
	TS       lenientString `json:"ts"` // seconds since 1970
}

func readChannel(dir string) (Conversation, error) {
	c := Conversation{Title: "#" + filepath.Base(dir)}
	days, err := os.ReadDir(dir) // sorted by name, which is the date
	if err != nil {
		return c, fmt.Errorf("failed to read Slack channel: %w", err)
	}
	for _, day := range days {
		// macOS adds a binary file ._NAME to each file in an archive.
		if day.IsDir() || !strings.HasSuffix(day.Name(), ".json") || strings.HasPrefix(day.Name(), "._") {
			continue
		}
		file := filepath.Join(dir, day.Name())
		text, err := textfile.Read(file, maxValueBytes)
		if err != nil {
			return c, fmt.Errorf("failed to read Slack channel: %w", err)
		}
		var messages []json.RawMessage
		if err := json.Unmarshal([]byte(text), &messages); err != nil {
			return c, fmt.Errorf("invalid JSON in %s: %w", file, err)
		}
		for _, raw := range messages {
			c.addSlackMessage(raw)
		}
	}
	return c, nil
}

// addSlackMessage also takes the conversation's time from its first message.
func (c *Conversation) addSlackMessage(raw json.RawMessage) {
	var m slackMessage
	if json.Unmarshal(raw, &m) != nil {
		return
	}
	wasEmpty := len(c.Messages) == 0
	c.addMessage(string(cmp.Or(m.User, m.Username)), string(m.Text))
	if wasEmpty && len(c.Messages) > 0 {
		if seconds, err := strconv.ParseFloat(string(m.TS), 64); err == nil {
			c.CreatedAt = formatUnixTime(math.Trunc(seconds))
		}
	}
}
