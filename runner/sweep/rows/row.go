package rows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/internal/input/opkey"
)

// The marks that stand for the values which differ in each run.
const (
	keyMark  = "<key>"
	timeMark = "<time>"
)

const day = 24 * time.Hour

var (
	anyTime = regexp.MustCompile(`[12]\d{3}-\d\d-\d\d(?:[T ][\d:.]+(?:Z|[+-][\d:]+)?)?|\b1[5-9]\d{8}(?:\d{3}){0,3}(?:\.\d+)?\b`)
	// A random id may lack digits, but then it has more capitals than a name.
	idAsName = regexp.MustCompile(`\d|[A-Z].*[A-Z].*[A-Z]`)
	number   = regexp.MustCompile(`^-?\d{1,15}(\.\d+)?$`)
)

// Row has a cell for each column that is not NULL. Each field of a JSON object is a column, such as wallet.credit.
type Row map[string]Cell

// Cell is a value. Its zero value is NULL.
type Cell struct {
	raw  string
	text string // It has marks in place of keys and times.

	amount    float64 // It is a number, the length of a list, or a time in hours.
	hasAmount bool
	isTime    bool
}

// Value returns the text of the cell.
func (c Cell) Value() string { return c.raw }

// IsTime reports whether the value is a time or a date.
func (c Cell) IsTime() bool { return c.isTime }

// Parse reads a row from a JSON object that was stored at some time. It also returns the number of the newest key in it, or -1.
func Parse(object []byte, keys opkey.Finder, stored time.Time) (_ Row, newestKey int, _ error) {
	p := parser{row: Row{}, keys: keys, stored: stored, newestKey: -1}
	var columns map[string]any
	if err := decode(object, &columns); err != nil {
		return nil, -1, fmt.Errorf("read a changed row: %w", err)
	}
	for name, value := range columns {
		p.add(name, value)
	}
	return p.row, p.newestKey, nil
}

func decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

type parser struct {
	row       Row
	keys      opkey.Finder
	stored    time.Time
	newestKey int
}

func (p *parser) add(column string, value any) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		p.addObject(column, v)
	case []any:
		p.addCollection(column, v, len(v))
	case string:
		var inner any
		if strings.IndexAny(v, "{[") == 0 && json.Valid([]byte(v)) && decode([]byte(v), &inner) == nil {
			p.add(column, inner)
			return
		}
		p.row[column] = p.cell(v)
	default:
		p.row[column] = p.cell(fmt.Sprint(v))
	}
}

// addObject takes an object whose names are ids for a collection, such as a cart with the numbers of its products.
func (p *parser) addObject(column string, fields map[string]any) {
	if len(fields) == 0 || slices.ContainsFunc(slices.Collect(maps.Keys(fields)), idAsName.MatchString) {
		p.addCollection(column, fields, len(fields))
		return
	}
	for name, value := range fields {
		p.add(column+"."+name, value)
	}
}

func (p *parser) addCollection(column string, value any, size int) {
	text, _ := json.Marshal(value) // It has come from JSON.
	c := p.cell(string(text))
	c.amount = float64(size)
	c.hasAmount = true
	p.row[column] = c
}

func (p *parser) cell(raw string) Cell {
	c := Cell{raw: raw}
	var key int
	c.text, key = p.keys.Replace(raw, keyMark)
	p.newestKey = max(p.newestKey, key)
	c.text = anyTime.ReplaceAllLiteralString(c.text, timeMark)
	switch {
	case c.text == timeMark:
		c.setTime(p.stored)
	case number.MatchString(raw):
		c.amount, _ = strconv.ParseFloat(raw, 64)
		c.hasAmount = true
		c.text = strconv.FormatFloat(c.amount, 'f', -1, 64)
		if c.amount == 0 {
			c.raw = "0"
		}
	}
	return c
}

// setTime keeps the days from the moment of storing, so that a trial of 30 days differs from one of 60.
func (c *Cell) setTime(stored time.Time) {
	c.isTime = true
	at, isKnown := parseTime(c.raw)
	if !isKnown {
		return
	}
	c.amount = float64(at.Unix()) / time.Hour.Seconds()
	c.hasAmount = true
	if len(c.raw) == len(time.DateOnly) && strings.Contains(c.raw, "-") {
		stored = stored.Truncate(day)
	}
	if days := math.Floor(float64(at.Sub(stored)+time.Hour) / float64(day)); days > 0 {
		c.text = fmt.Sprintf("%s+%.0fd", timeMark, days)
	}
}

// parseTime ignores the time zone, which is the same in each run.
func parseTime(text string) (_ time.Time, isKnown bool) {
	const unixDigits = 10
	if seconds, err := strconv.ParseInt(text[:min(len(text), unixDigits)], 10, 64); err == nil {
		return time.Unix(seconds, 0), true
	}
	layout := time.DateTime[:min(len(text), len(time.DateTime))]
	at, err := time.Parse(layout, strings.Replace(text[:len(layout)], "T", " ", 1))
	return at, err == nil
}
