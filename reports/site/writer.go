package site

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/reports/charts"
)

//go:embed templates
var templates embed.FS

// writer writes the files of a site.
type writer struct {
	out      string
	parsed   *template.Template
	pages    int
	problems []string

	redaction redaction // of the next pages
}

// page is the data of a template. The path from the page to the index starts each link.
type page struct {
	Title  string
	Root   string // such as ../../
	IsLive bool   // a web server sends the page, with its own security policy
	Data   any
}

func (w *writer) writePage(path, name string, p page) error {
	if w.parsed == nil {
		var err error
		if w.parsed, err = parseTemplates(); err != nil {
			return err
		}
	}
	p.Root = strings.Repeat("../", strings.Count(filepath.ToSlash(path), "/"))
	var text bytes.Buffer
	if err := w.parsed.ExecuteTemplate(&text, name, p); err != nil {
		return fmt.Errorf("write the page %s: %w", path, err)
	}
	w.pages++
	return w.writeFile(path, []byte(printable(w.redaction.page(text.String())))) // any text of a campaign may have control characters
}

func (w *writer) writeFile(path string, content []byte) error {
	path = filepath.Join(w.out, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("create a folder of the site: %w", err)
	}
	return os.WriteFile(path, content, 0o644)
}

func parseTemplates() (*template.Template, error) {
	style, err := templates.ReadFile("templates/site.css")
	if err != nil {
		return nil, err
	}
	functions := template.FuncMap{
		"style":    func() template.CSS { return template.CSS(charts.Style + string(style)) },
		"prose":    prose,
		"time":     formatTime,
		"pill":     pill,
		"glyph":    glyph,
		"duration": charts.FormatDuration,
		"ms":       func(ms float64) string { return charts.FormatDuration(fromMS(ms)) },
		"count":    count,
		"join":     func(names []string) string { return strings.Join(names, ", ") },
	}
	parsed, err := template.New("site").Funcs(functions).ParseFS(templates, "templates/*.html")
	if err != nil {
		return nil, fmt.Errorf("parse the templates: %w", err)
	}
	return parsed, nil
}

// prose returns a text of people. Text between backticks becomes code.
func prose(text string) template.HTML {
	escaped := template.HTMLEscapeString(text)
	return template.HTML(regexp.MustCompile("`([^`\n]+)`").ReplaceAllString(escaped, "<code>$1</code>"))
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// formatTime returns a time element, or a text for unknown times.
func formatTime(t time.Time) template.HTML {
	if t.IsZero() {
		return "unknown"
	}
	t = t.UTC()
	return template.HTML(t.Format(`<time datetime="` + time.RFC3339 + `">2 Jan 2006, 15:04 UTC</time>`))
}

func glyph(v metrics.Verdict) string {
	switch v {
	case metrics.Pass:
		return "✓"
	case metrics.Fail:
		return "✗"
	}
	return "?"
}

// pill returns a verdict as a coloured label.
func pill(v metrics.Verdict) template.HTML {
	return template.HTML(fmt.Sprintf(`<span class="pill %s"><span aria-hidden="true">%s</span> %s</span>`, v, glyph(v), strings.ToUpper(v.String())))
}
