package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"

	"chaosctl/internal/cli/termtext"
)

// newLogger returns a logger that writes one line per event in the format of ai-memory 0.6.0. RUST_LOG=debug adds a line
// per request.
func newLogger(w io.Writer) *slog.Logger {
	level := slog.LevelInfo
	if filter := os.Getenv("RUST_LOG"); filter == "debug" || filter == "trace" {
		level = slog.LevelDebug
	}
	return slog.New(&lineHandler{w: w, mu: &sync.Mutex{}, level: level, colors: useColors(w)})
}

// lineHandler is a slog.Handler.
type lineHandler struct {
	w      io.Writer
	mu     *sync.Mutex // guards w
	level  slog.Level
	colors bool
	prefix string // of attribute names, from groups
	attrs  string // formatted, from WithAttrs
}

func (h *lineHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }

func (h *lineHandler) Handle(_ context.Context, r slog.Record) error {
	var line strings.Builder
	level := fmt.Sprintf("%5s", r.Level)
	if h.colors {
		level = levelColor(r.Level) + level + reset
	}
	fmt.Fprintf(&line, "%s %s ai_memory: %s%s", r.Time.UTC().Format("2006-01-02T15:04:05.000000Z"), level, termtext.Escape(r.Message), h.attrs)
	r.Attrs(func(a slog.Attr) bool {
		line.WriteString(formatAttr(h.prefix, a))
		return true
	})
	line.WriteByte('\n')
	h.mu.Lock()
	defer h.mu.Unlock()
	_, err := io.WriteString(h.w, line.String())
	return err
}

func (h *lineHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	next := *h
	for _, a := range attrs {
		next.attrs += formatAttr(h.prefix, a)
	}
	return &next
}

func (h *lineHandler) WithGroup(name string) slog.Handler {
	next := *h
	next.prefix += name + "."
	return &next
}

func formatAttr(prefix string, a slog.Attr) string {
	value := a.Value.Resolve().String()
	if strings.ContainsAny(value, " \n\t\"") {
		value = fmt.Sprintf("%q", value)
	}
	return " " + prefix + a.Key + "=" + termtext.Escape(value)
}

func levelColor(level slog.Level) string {
	switch {
	case level >= slog.LevelError:
		return red
	case level >= slog.LevelWarn:
		return yellow
	case level >= slog.LevelInfo:
		return green
	default:
		return blue
	}
}
