// Package charts draws the results of campaigns as SVG charts. Each chart comes with its finding in a sentence, and with
// tables of its data.
package charts

import (
	_ "embed" // for Style
	"fmt"
	"html"
	"html/template"
	"strings"
)

// Style is the style sheet of the charts. A page needs it once.
//
//go:embed charts.css
var Style string

// Chart is a drawing with its data.
type Chart struct {
	Title   string
	Finding string // what the chart shows, as a sentence
	Legend  []Key
	Tables  []Table
	drawing drawing
}

// Key explains a mark or a colour of a chart.
type Key struct {
	Label string
	class string
	shape string // a path for a mark, or empty for a bar
}

// Table holds data of a chart.
type Table struct {
	Caption string
	Columns []string // the first column names the row
	Rows    [][]string
}

// The paths of marks. A line of no length with a round end is a dot.
const (
	dotShape  = "M7 7h.01"
	tickShape = "M7 2v10"
)

func barKey(class, label string) Key  { return Key{Label: label, class: class} }
func dotKey(class, label string) Key  { return Key{Label: label, class: class, shape: dotShape} }
func tickKey(class, label string) Key { return Key{Label: label, class: class, shape: tickShape} }

// Symbol returns the symbol that the key explains.
func (k Key) Symbol() template.HTML {
	return template.HTML(`<svg class="chart key" width="14" height="14" aria-hidden="true">` + k.symbol() + `</svg>`)
}

func (k Key) symbol() string {
	if k.shape != "" {
		return `<path class="` + k.class + `" d="` + k.shape + `"/>`
	}
	return `<rect class="` + k.class + `" x="1" y="2" width="12" height="10"/>`
}

// SVG returns the chart for a page that has the Style. It takes the full width of its container.
func (c Chart) SVG() template.HTML {
	return template.HTML(`<svg class="chart" width="100%" height="` + pixels(c.drawing.height) + `" role="img" aria-label="` +
		html.EscapeString(c.Title+": "+c.Finding) + `">` + c.drawing.elements.String() + `</svg>`)
}

// Measures of documents, in pixels.
const (
	documentWidth = 860
	margin        = 16
	titleHeight   = 58
	legendHeight  = 28
	legendChar    = 6.5 // width of a character
)

// Document returns the chart as an SVG file with title, finding and legend.
func (c Chart) Document() []byte {
	var legend strings.Builder
	x, y := 0.0, 0
	for _, key := range c.Legend {
		width := 20 + legendChar*float64(len(key.Label))
		if x+width > documentWidth-2*margin {
			x, y = 0, y+captionHeight
		}
		fmt.Fprintf(&legend, `<g transform="translate(%s %d)">%s<text x="20" y="11">%s</text></g>`, pixels(x), y, key.symbol(), html.EscapeString(key.Label))
		x += width + margin
	}
	top := titleHeight + legendHeight + y
	height := float64(top) + c.drawing.height + margin
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" class="chart" width="%d" height="%s" role="img" aria-label="%s">
<style>%s</style>
<rect class="paper" width="100%%" height="100%%"/>
<text class="title" x="%d" y="26">%s</text>
<text x="%d" y="46">%s</text>
<g transform="translate(%d %d)">%s</g>
<svg x="%d" y="%d" width="%d" height="%s">%s</svg>
</svg>
`,
		documentWidth, pixels(height), html.EscapeString(c.Title+": "+c.Finding), Style,
		margin, html.EscapeString(c.Title), margin, html.EscapeString(c.Finding),
		margin, titleHeight, legend.String(),
		margin, top, documentWidth-2*margin, pixels(c.drawing.height), c.drawing.elements.String())
}

// IsEmpty reports whether there is nothing to draw.
func (c Chart) IsEmpty() bool { return c.drawing.height == 0 }
