package stats

import (
	"math"

	"gonum.org/v1/gonum/mathext"
)

// Interval is a confidence interval of a probability.
type Interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// ClopperPearson returns the exact two-sided interval for the probability of an event that happened in k of n
// independent trials (Clopper and Pearson, Biometrika 26, 1934). It contains the true probability with at least
// the given confidence, which is between 0 and 1. Without trials, and for invalid arguments, it is 0 to 1.
func ClopperPearson(k, n int, confidence float64) Interval {
	if !isValid(k, n, confidence) {
		return Interval{Low: 0, High: 1}
	}
	oneSided := (1 + confidence) / 2 // each side gets half of the error probability
	return Interval{Low: LowerBound(k, n, oneSided), High: UpperBound(k, n, oneSided)}
}

// UpperBound returns the exact one-sided upper bound. For an event that never happened it is
// 1-(1-confidence)^(1/n), about 3/n at 95 %. Without trials, and for invalid arguments, it is 1.
func UpperBound(k, n int, confidence float64) float64 {
	alpha := 1 - confidence
	switch {
	case !isValid(k, n, confidence), k == n:
		return 1
	case k == 0:
		return -math.Expm1(math.Log(alpha) / float64(n))
	}
	return mathext.InvRegIncBeta(float64(k+1), float64(n-k), confidence)
}

// LowerBound returns the exact one-sided lower bound. Without trials, and for invalid arguments, it is 0.
func LowerBound(k, n int, confidence float64) float64 {
	alpha := 1 - confidence
	switch {
	case !isValid(k, n, confidence), k == 0:
		return 0
	case k == n:
		return math.Exp(math.Log(alpha) / float64(n))
	}
	return mathext.InvRegIncBeta(float64(k), float64(n-k+1), alpha)
}

func isValid(k, n int, confidence float64) bool {
	return n > 0 && k >= 0 && k <= n && confidence > 0 && confidence < 1
}

// Quantile returns the q-quantile (0 < q <= 1) of sorted values by nearest rank: the smallest value that at least
// the fraction q of all values does not exceed. Without values it returns 0.
func Quantile[N ~int64 | ~float64](sorted []N, q float64) N {
	if len(sorted) == 0 {
		return 0
	}
	rank := int(math.Ceil(q * float64(len(sorted))))
	return sorted[min(max(rank, 1), len(sorted))-1]
}
