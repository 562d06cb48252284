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
	s := timeScanner{rest: text}
	year := s.number(4, 0, 9999)
	s.oneOf("-")
	month := s.number(2, 1, 12)
	s.oneOf("-")
	day := s.number(2, 1, 31)
	s.oneOf("Tt ")
	hour := s.number(2, 0, 23)
	s.oneOf(":")
	minute := s.number(2, 0, 59)
	s.oneOf(":")
	second := s.number(2, 0, 60)
	nanosecond := s.fraction()
	offset := s.offset()
	if s.failed || s.rest != "" {
		return time.Time{}, false
	}
	if day > 28 && time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() != day {
		return time.Time{}, false
	}
	return time.Date(year, time.Month(month), day, hour, minute-offset, second, nanosecond, time.UTC), true
}

// timeScanner reads the parts of a timestamp. After the first error it only returns zeros.
type timeScanner struct {
	rest   string
	failed bool
}

func (s *timeScanner) number(n, least, most int) int {
	if s.failed || len(s.rest) < n {
		s.failed = true
		return 0
	}
	value := 0
	for _, c := range []byte(s.rest[:n]) {
		if c < '0' || c > '9' {
			s.failed = true
			return 0
		}
		value = value*10 + int(c-'0')
	}
	s.rest = s.rest[n:]
	s.failed = value < least || value > most
	return value
}

func (s *timeScanner) oneOf(allowed string) byte {
	if s.failed || s.rest == "" || s.rest[0] != allowed[0] && strings.IndexByte(allowed, s.rest[0]) < 0 {
		s.failed = true
		return 0
	}
	c := s.rest[0]
	s.rest = s.rest[1:]
	return c
}

// fraction returns nanoseconds.
func (s *timeScanner) fraction() int {
	if s.failed || !strings.HasPrefix(s.rest, ".") {
		return 0
	}
	s.rest = s.rest[1:]
	value, unit, digits := 0, int(1e8), 0
	for ; digits < len(s.rest) && s.rest[digits] >= '0' && s.rest[digits] <= '9'; digits++ {
		value += int(s.rest[digits]-'0') * unit
		unit /= 10
	}
	s.rest = s.rest[digits:]
	s.failed = digits == 0
	return value
}

// offset returns minutes east of UTC.
func (s *timeScanner) offset() int {
	sign := s.oneOf("Zz+-")
	if s.failed || sign == 'Z' || sign == 'z' {
		return 0
	}
	hours := s.number(2, 0, 23)
	s.oneOf(":")
	minutes := s.number(2, 0, 59)
	if sign == '-' {
		return -(hours*60 + minutes)
	}
	return hours*60 + minutes
}
