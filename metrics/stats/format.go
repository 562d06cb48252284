package stats

import (
	"math"
	"strconv"
)

// Rounding is the direction in which a number is rounded.
type Rounding int

// The directions. Upper bounds are rounded up and lower bounds down, so that the text claims no more than the
// computed bound.
const (
	Nearest Rounding = iota
	Up
	Down
)

// FormatPercent formats a fraction as a percentage with two decimals, or with two significant digits below 0.1 %.
func FormatPercent(fraction float64, rounding Rounding) string {
	percent := fraction * 100
	decimals := 2
	if percent > 0 && percent < 0.1 {
		decimals = min(1-int(math.Floor(math.Log10(percent))), 12)
	}
	scale := math.Pow10(decimals)
	const slack = 1e-9 // because 0.29*100 is slightly less than 29
	switch rounding {
	case Up:
		if percent != 0 { // which would become -0
			percent = math.Ceil(percent*scale-slack) / scale
		}
	case Down:
		percent = math.Floor(percent*scale+slack) / scale
	case Nearest:
	}
	return strconv.FormatFloat(percent, 'f', decimals, 64) + " %"
}

// FormatConfidence formats a confidence such as 95 % or 99.9 %.
func FormatConfidence(confidence float64) string {
	return strconv.FormatFloat(math.Round(confidence*1e8)/1e6, 'f', -1, 64) + " %"
}
