package charts

import (
	"fmt"
	"html"
	"math"
	"strconv"
	"strings"
)

// drawing collects SVG elements. Horizontal positions are fractions of the width, and vertical ones are pixels. So a
// chart adapts to the width of its page, and its text keeps its size.
type drawing struct {
	elements strings.Builder
	height   float64
}

// Alignments of text.
const (
	alignStart  = "start"
	alignMiddle = "middle"
	alignEnd    = "end"
)

// Widths in pixels, by which labels are placed. Labels must fit on a phone.
const (
	narrowest = 320
	charWidth = 7.2
	padding   = 5
)

func percent(x float64) string {
	return strconv.FormatFloat(math.Round(x*1e4)/1e2, 'f', -1, 64) + "%"
}

func pixels(y float64) string { return strconv.FormatFloat(math.Round(y*10)/10, 'f', -1, 64) }

func (d *drawing) box(class string, from, to, y, height float64) {
	fmt.Fprintf(&d.elements, `<rect class="%s" x="%s" y="%s" width="%s" height="%s"/>`,
		class, percent(from), pixels(y), percent(max(to-from, 0)), pixels(height))
}

func (d *drawing) horizontal(class string, from, to, y float64) {
	fmt.Fprintf(&d.elements, `<line class="%s" x1="%s" x2="%s" y1="%[4]s" y2="%[4]s"/>`, class, percent(from), percent(to), pixels(y))
}

func (d *drawing) vertical(class string, x, from, to float64) {
	fmt.Fprintf(&d.elements, `<line class="%s" x1="%[2]s" x2="%[2]s" y1="%s" y2="%s"/>`, class, percent(x), pixels(from), pixels(to))
}

// text draws a text with its baseline at y, and offset pixels to the right of x.
func (d *drawing) text(class, align string, x, offset, y float64, text string) {
	fmt.Fprintf(&d.elements, `<text class="%s" text-anchor="%s" x="%s" dx="%s" y="%s">%s</text>`,
		class, align, percent(x), pixels(offset), pixels(y), html.EscapeString(text))
}

// label draws a text inside a bar if it fits, and otherwise beside it.
func (d *drawing) label(inside string, from, to, y float64, text string) {
	width := (textWidth(text) + 2*padding) / narrowest
	switch {
	case to-from >= width:
		d.text(inside, alignMiddle, (from+to)/2, 0, y, text)
	case to+width <= 1:
		d.text("beside", alignStart, to, padding, y, text)
	case from >= width:
		d.text("beside", alignEnd, from, -padding, y, text)
	default:
		d.text("beside", alignMiddle, (from+to)/2, 0, y, text)
	}
}

// caption draws a text that begins at x, or as far to the left of it as a phone needs.
func (d *drawing) caption(class string, x, y float64, text string) {
	switch excess := textWidth(text) - (1-x)*narrowest; {
	case excess <= 0:
		d.text(class, alignStart, x, 0, y, text)
	case textWidth(text) <= x*narrowest:
		d.text(class, alignEnd, x, padding, y, text)
	default:
		d.text(class, alignStart, x, -excess, y, text)
	}
}

func textWidth(text string) float64 { return charWidth * float64(len([]rune(text))) }

// Numbers of characters that fit on a phone.
const (
	maxName  = 26 // beside a short text
	maxLabel = 44 // on a line of their own
)

func shorten(name string) string { return shortenTo(name, maxName) }

func shortenTo(name string, length int) string {
	if runes := []rune(name); len(runes) > length {
		const tail = 7 // keeps the number of a node, and the last parameter of a fault
		return string(runes[:length-tail-1]) + "…" + string(runes[len(runes)-tail:])
	}
	return name
}

// pathScale is the width of the coordinate system of paths.
const pathScale = 10000

// path draws a path whose horizontal coordinates reach from 0 to pathScale. Its strokes keep their width.
func (d *drawing) path(class string, y, height float64, data string) {
	if data == "" {
		return
	}
	fmt.Fprintf(&d.elements, `<svg y="%s" width="100%%" height="%s" viewBox="0 0 %d %[2]s" preserveAspectRatio="none"><path class="%[4]s" d="%[5]s"/></svg>`,
		pixels(y), pixels(height), pathScale, class, data)
}

// pathPoint returns the coordinates of a point for path.
func pathPoint(x, y float64) string {
	return strconv.Itoa(int(math.Round(x*pathScale))) + " " + pixels(y)
}
