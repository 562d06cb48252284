package memory

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// FormatTime writes RFC 3339 as ai-memory 0.6.0 does: in UTC with the offset +00:00 and the shortest exact fraction
// of 0, 3, 6 or 9 digits. The year must be between 0 and 9999.
func FormatTime(t time.Time) string {
	t = t.UTC()
	layout := "2006-01-02T15:04:05"
	switch ns := t.Nanosecond(); {
	case ns == 0:
	case ns%1e6 == 0:
		layout += ".000"
	case ns%1e3 == 0:
		layout += ".000000"
	default:
		layout += ".000000000"
	}
	return t.Format(layout) + "+00:00"
}

// ParseTime reads an RFC 3339 date and time and returns it in UTC. T, t or a blank may separate date and time. Digits
// after the ninth of the fraction are cut. A leap second becomes the following second.
func ParseTime(text string) (time.Time, error) {
	t, ok := parseTime(text)
	if !ok {
		return time.Time{}, fmt.Errorf("%q is not an RFC 3339 date and time", text)
	}
	return t, nil
}

// UnixNanos converts a timestamp to Unix nanoseconds. Years before 1678 and after 2261 do not fit in 64 bits and give the
// minimum and the maximum.
func UnixNanos(text string) int64 {
	t, err := ParseTime(text)
	switch {
	case err != nil || t.Year() < 1678:
		return math.MinInt64
	case t.Year() > 2261:
		return math.MaxInt64
	default:
		return t.UnixNano()
	}
}

func parseTime(text string) (time.Time, bool) {
	const fixed = len("2006-01-02T15:04:05")
	if len(text) <= fixed || text[4] != '-' || text[7] != '-' || text[13] != ':' || text[16] != ':' ||
		text[10] != 'T' && text[10] != 't' && text[10] != ' ' {
		return time.Time{}, false
	}
	var s timeScanner
	year := 100*s.twoDigits(text, 0, 99) + s.twoDigits(text[2:], 0, 99)
	month, day := s.twoDigits(text[5:], 1, 12), s.twoDigits(text[8:], 1, 31)
	hour, minute, second := s.twoDigits(text[11:], 0, 23), s.twoDigits(text[14:], 0, 59), s.twoDigits(text[17:], 0, 60)
	nanosecond, zone := s.fraction(text[fixed:])
	offset := s.offset(zone)
	if s.failed {
		return time.Time{}, false
	}
	if day > 28 && time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() != day {
		return time.Time{}, false
	}
	return time.Date(year, time.Month(month), day, hour, minute-offset, second, nanosecond, time.UTC), true
}

// timeScanner reads the parts of a timestamp, and notes if one is invalid.
type timeScanner struct{ failed bool }

// twoDigits reads the number at the beginning of a text that has at least two bytes.
func (s *timeScanner) twoDigits(text string, least, most int) int {
	tens, ones := text[0]-'0', text[1]-'0'
	value := 10*int(tens) + int(ones)
	if tens > 9 || ones > 9 || value < least || value > most {
		s.failed = true
	}
	return value
}

// fraction returns nanoseconds, and the text after them.
func (s *timeScanner) fraction(text string) (value int, rest string) {
	text, hasFraction := strings.CutPrefix(text, ".")
	if !hasFraction {
		return 0, text
	}
	const precision = 9
	digits := 0
	for ; digits < len(text) && text[digits]-'0' <= 9; digits++ {
		if digits < precision {
			value = 10*value + int(text[digits]-'0')
		}
	}
	for range precision - digits {
		value *= 10
	}
	s.failed = s.failed || digits == 0
	return value, text[digits:]
}

// offset returns minutes east of UTC.
func (s *timeScanner) offset(zone string) int {
	if zone == "Z" || zone == "z" {
		return 0
	}
	if len(zone) != len("+00:00") || zone[0] != '+' && zone[0] != '-' || zone[3] != ':' {
		s.failed = true
		return 0
	}
	minutes := 60*s.twoDigits(zone[1:], 0, 23) + s.twoDigits(zone[4:], 0, 59)
	if zone[0] == '-' {
		return -minutes
	}
	return minutes
}
