package charts

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// timeScale maps times to fractions of the width.
type timeScale struct{ from, to time.Duration }

func (s timeScale) at(t time.Duration) float64 {
	if s.to <= s.from {
		return 0
	}
	return min(max(float64(t-s.from)/float64(s.to-s.from), 0), 1)
}

// maxTicks is the largest number of time labels that fit next to each other on a phone.
const maxTicks = 5

// ticks returns round times within the scale.
func (s timeScale) ticks() []time.Duration {
	unit, _ := s.unit()
	if unit == time.Second { // ticks may be fractions of it
		unit = time.Millisecond
	}
	step := unit
	for factors, i := []time.Duration{2, 5, 10}, 0; (s.to-s.from)/step >= maxTicks; i++ {
		decade := unit
		for range i / len(factors) {
			decade *= 10
		}
		step = decade * factors[i%len(factors)]
	}
	var ticks []time.Duration
	for t := s.from.Truncate(step); t <= s.to; t += step {
		if x := s.at(t); x >= 0.04 && x <= 0.96 { // else its label would leave the chart
			ticks = append(ticks, t)
		}
	}
	return ticks
}

// drawAxis draws time labels below y, and a thin line above each.
func (s timeScale) drawAxis(d *drawing, top, y float64, caption string) {
	for _, t := range s.ticks() {
		d.vertical("grid", s.at(t), top, y)
	}
	s.drawLabels(d, y+14)
	d.horizontal("axis", 0, 1, y)
	d.text("muted", alignStart, 0, 0, y+29, caption)
}

func (s timeScale) drawLabels(d *drawing, y float64) {
	for _, t := range s.ticks() {
		d.text("muted", alignMiddle, s.at(t), 0, y, s.formatTick(t))
	}
}

const axisHeight = 34

func (s timeScale) unit() (time.Duration, string) {
	switch span := s.to - s.from; {
	case span < 2*time.Second:
		return time.Millisecond, "ms"
	case span < 3*time.Minute:
		return time.Second, "s"
	case span < 3*time.Hour:
		return time.Minute, "min"
	}
	return time.Hour, "h"
}

func (s timeScale) formatTick(t time.Duration) string {
	unit, name := s.unit()
	return strconv.FormatFloat(float64(t)/float64(unit), 'f', -1, 64) + " " + name
}

// FormatDuration returns a duration with two or three digits, such as "52 ms" or "1.07 s".
func FormatDuration(d time.Duration) string {
	ms := float64(d) / float64(time.Millisecond)
	switch {
	case d < 0:
		return "-" + FormatDuration(-d)
	case ms < 9.95:
		return trimZeros(strconv.FormatFloat(ms, 'f', 1, 64)) + " ms"
	case ms < 999.5:
		return strconv.FormatFloat(ms, 'f', 0, 64) + " ms"
	case d < time.Minute:
		return trimZeros(strconv.FormatFloat(d.Seconds(), 'f', 2, 64)) + " s"
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
	}
	return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
}

func trimZeros(number string) string {
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// logScale maps durations to vertical positions, by their logarithm. Both ends are powers of ten of a millisecond.
type logScale struct {
	low, high   float64 // exponents
	top, height float64 // pixels
}

func newLogScale(least, most time.Duration, top, height float64) logScale {
	exponent := func(d time.Duration) float64 {
		return math.Log10(float64(max(d, time.Microsecond)) / float64(time.Millisecond))
	}
	s := logScale{low: math.Floor(exponent(least)), high: math.Ceil(exponent(most)), top: top, height: height}
	s.high = max(s.high, s.low+1)
	return s
}

// fraction returns 0 for the lowest duration and 1 for the highest.
func (s logScale) fraction(d time.Duration) float64 {
	exponent := math.Log10(float64(max(d, time.Microsecond)) / float64(time.Millisecond))
	return min(max((exponent-s.low)/(s.high-s.low), 0), 1)
}

// y returns the position of a duration below the top of the scale.
func (s logScale) y(d time.Duration) float64 { return s.height * (1 - s.fraction(d)) }

func (s logScale) decades() []time.Duration {
	var all []time.Duration
	for e := s.low; e <= s.high; e++ {
		all = append(all, time.Duration(math.Pow(10, e)*float64(time.Millisecond)))
	}
	return all
}

// drawGrid draws a line for each power of ten, with its label above.
func (s logScale) drawGrid(d *drawing) {
	s.drawLines(d)
	s.drawLabels(d)
}

func (s logScale) drawLines(d *drawing) {
	for _, duration := range s.decades() {
		d.horizontal("grid", 0, 1, s.top+s.y(duration))
	}
}

func (s logScale) drawLabels(d *drawing) {
	for _, duration := range s.decades() {
		d.text("muted halo", alignStart, 0, 0, s.top+s.y(duration)-3, FormatDuration(duration))
	}
}
