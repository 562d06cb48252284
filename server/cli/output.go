package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

const (
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	blue   = "\x1b[34m"
	reset  = "\x1b[0m"
)

func useColors(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && isatty.IsTerminal(file.Fd()) && os.Getenv("NO_COLOR") == ""
}

func wantsJSON(c *cli.Context) bool { return globalContext(c).Bool("json") }

func jsonEncoder(c *cli.Context) *json.Encoder {
	encoder := json.NewEncoder(termtext.NewWriter(c.App.Writer))
	encoder.SetEscapeHTML(false)
	return encoder
}

func printJSON(c *cli.Context, value any) error { return jsonEncoder(c).Encode(value) }

func printIndentedJSON(c *cli.Context, value any) error {
	encoder := jsonEncoder(c)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

// printf prints a line of a result, with control characters escaped.
func printf(c *cli.Context, format string, args ...any) error {
	return printColored(c, "%s", termtext.Escape(fmt.Sprintf(format, args...)))
}

// printColored is printf for text with colors. The caller escapes the other parts.
func printColored(c *cli.Context, format string, args ...any) error {
	_, err := fmt.Fprintf(c.App.Writer, format+"\n", args...)
	return err
}

// printResult prints value if --json is set, and otherwise the text.
func printResult(c *cli.Context, value any, format string, args ...any) error {
	if wantsJSON(c) {
		return printJSON(c, value)
	}
	return printf(c, format, args...)
}

// note prints a line to stderr.
func note(c *cli.Context, format string, args ...any) {
	fmt.Fprintf(termtext.NewWriter(c.App.ErrWriter), format+"\n", args...)
}

// memoryLine describes a memory in the format of ai-memory 0.6.0.
func memoryLine(m memory.Memory, colors bool) string {
	return memoryTag(m, colors) + termtext.Escape(fmt.Sprintf(" %s (p=%d, ns=%s, %s)", m.Title, m.Priority, m.Namespace, age(m.UpdatedAt, time.Now())))
}

// scoredLine describes a recalled memory in the format of ai-memory 0.6.0.
func scoredLine(m service.ScoredMemory, colors bool) string {
	confidence := ""
	if m.Confidence < 1 {
		confidence = fmt.Sprintf(" conf=%d%%", int(math.Round(m.Confidence*100)))
	}
	return memoryTag(m.Memory, colors) + termtext.Escape(fmt.Sprintf(" %s %s score=%.2f (ns=%s, %dx, %s%s)",
		m.Title, bar(int(m.Priority)), m.Score, m.Namespace, m.AccessCount, age(m.UpdatedAt, time.Now()), confidence))
}

func memoryTag(m memory.Memory, colors bool) string {
	tag := termtext.Escape(fmt.Sprintf("[%s/%s]", m.Tier, shortID(m.ID)))
	if !colors {
		return tag
	}
	switch m.Tier {
	case memory.TierLong:
		return green + tag + reset
	case memory.TierMid:
		return yellow + tag + reset
	default:
		return blue + tag + reset
	}
}

// bar shows a number from 0 to 10.
func bar(n int) string {
	n = max(0, min(n, 10))
	return strings.Repeat("█", n) + strings.Repeat("░", 10-n)
}

func shortID(id string) string { return firstRunes(id, 8) }

func firstRunes(text string, n int) string {
	for i := range text {
		if n--; n < 0 {
			return text[:i]
		}
	}
	return text
}

// age returns the time since an RFC 3339 time. It returns other texts unchanged.
func age(timestamp string, now time.Time) string {
	t, err := time.Parse(time.RFC3339Nano, timestamp)
	if err != nil {
		return timestamp
	}
	const day = 24 * time.Hour
	switch ago := now.Sub(t); {
	case ago < time.Minute:
		return "just now"
	case ago < time.Hour:
		return fmt.Sprintf("%dm ago", ago/time.Minute)
	case ago < day:
		return fmt.Sprintf("%dh ago", ago/time.Hour)
	case ago < 30*day:
		return fmt.Sprintf("%dd ago", ago/day)
	default:
		return fmt.Sprintf("%dmo ago", ago/(30*day))
	}
}

// listText returns one line per item and then their total, or the text for an empty list.
func listText[T any](items []T, empty, total string, line func(T) string) string {
	if len(items) == 0 {
		return empty
	}
	var text strings.Builder
	for _, item := range items {
		fmt.Fprintln(&text, line(item))
	}
	fmt.Fprintf(&text, total, len(items))
	return text.String()
}
