// Package chatexport reads conversations exported by Claude, ChatGPT and Slack.
package chatexport

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/textfile"
	"chaosctl/server/internal/memory"
)

// Format names the program that wrote an export.
type Format string

// The supported formats.
const (
	Claude  Format = "claude"
	ChatGPT Format = "chatgpt"
	Slack   Format = "slack"
)

// Formats returns all formats.
func Formats() []Format { return []Format{Claude, ChatGPT, Slack} }

// ParseFormat ignores case.
func ParseFormat(name string) (Format, error) {
	f := Format(strings.ToLower(name))
	if !slices.Contains(Formats(), f) {
		return "", fmt.Errorf("invalid format: %s (use claude, chatgpt, slack)", name)
	}
	return f, nil
}

// Source returns the source and the tag of memories imported from this format.
func (f Format) Source() string { return memory.SourceMinePrefix + string(f) }

// DefaultNamespace returns the namespace for memories imported without one.
func (f Format) DefaultNamespace() string { return string(f) + "-export" }

// Read calls a function for each conversation that has messages. It reads one at a time, because an export may
// not fit into memory. An error can therefore follow after some conversations.
func (f Format) Read(path string, each func(Conversation)) error {
	nonEmpty := func(c Conversation) {
		if len(c.Messages) > 0 {
			each(c)
		}
	}
	switch f {
	case Claude:
		return readFile(path, "Claude", nonEmpty, readClaude)
	case ChatGPT:
		return readFile(path, "ChatGPT", nonEmpty, readChatGPT)
	case Slack:
		return readSlack(path, nonEmpty)
	}
	return fmt.Errorf("invalid format: %s (use claude, chatgpt, slack)", f)
}

// maxValueBytes bounds a conversation of Claude or ChatGPT, and a day of a Slack channel.
const maxValueBytes = 64 << 20

// readFile reads an export that is a single file.
func readFile(path, name string, each func(Conversation), read func(*bufio.Reader, func(Conversation)) error) error {
	file, err := os.Open(path) //nolint:gosec // the user named this file
	if err != nil {
		return fmt.Errorf("failed to read %s export: %s: %w", name, path, err)
	}
	defer file.Close() //nolint:errcheck // read-only
	in := bufio.NewReader(textfile.NewReader(file))
	if _, err := in.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("failed to read %s export: %s: %w", name, path, err)
	}
	return read(in, each)
}

// formatUnixTime converts seconds since 1970. It returns an empty string for times that RFC 3339 cannot express.
func formatUnixTime(seconds float64) string {
	const endOfYear9999 = 253_402_300_799
	if math.IsNaN(seconds) || seconds < 0 || seconds > endOfYear9999 {
		return ""
	}
	return memory.FormatTime(time.UnixMicro(int64(math.Round(seconds * 1e6))))
}
