package stats

import (
	"cmp"
	"math"
	"slices"

	"chaosctl/internal/stdlib/each"
)

// Newcombe returns the interval of the difference between two probabilities, the first minus the second, for an
// event that happened in k1 of n1 and in k2 of n2 trials. It is the hybrid score interval without continuity
// correction, method 10 of Newcombe, Statistics in Medicine 17 (1998). For invalid arguments it is -1 to 1.
func Newcombe(k1, n1, k2, n2 int, confidence float64) Interval {
	if !isValid(k1, n1, confidence) || !isValid(k2, n2, confidence) {
		return Interval{Low: -1, High: 1}
	}
	p1, p2 := float64(k1)/float64(n1), float64(k2)/float64(n2)
	i1, i2 := Wilson(k1, n1, confidence), Wilson(k2, n2, confidence)
	d := p1 - p2
	return Interval{
		Low:  max(-1, d-math.Hypot(p1-i1.Low, i2.High-p2)),
		High: min(1, d+math.Hypot(i1.High-p1, p2-i2.Low)),
	}
}

// Wilson returns the approximate score interval of a probability (Wilson, JASA 22, 1927), which Newcombe needs.
// ClopperPearson returns the exact one.
func Wilson(k, n int, confidence float64) Interval {
	if !isValid(k, n, confidence) {
		return Interval{Low: 0, High: 1}
	}
	z := normalQuantile((1 + confidence) / 2)
	trials, p := float64(n), float64(k)/float64(n)
	scale := 1 + z*z/trials
	middle := (p + z*z/(2*trials)) / scale
	halfWidth := z * math.Sqrt(p*(1-p)/trials+z*z/(4*trials*trials)) / scale
	i := Interval{Low: max(0, middle-halfWidth), High: min(1, middle+halfWidth)}
	if k == 0 {
		i.Low = 0 // without rounding errors
	}
	if k == n {
		i.High = 1
	}
	return i
}

// FisherExact returns the two-sided p-value of Fisher's exact test for the hypothesis that an event that happened
// in k1 of n1 and in k2 of n2 trials has the same probability in both. It sums the probabilities of all tables with
// the same totals that are at most as likely as the observed one. For invalid arguments it is 1.
func FisherExact(k1, n1, k2, n2 int) float64 {
	if n1 < 1 || n2 < 1 || k1 < 0 || k2 < 0 || k1 > n1 || k2 > n2 {
		return 1
	}
	k := k1 + k2
	total := logChoose(n1+n2, k)
	probability := func(x int) float64 { return math.Exp(logChoose(n1, x) + logChoose(n2, k-x) - total) }
	observed, p := probability(k1), 0.0
	for x := max(0, k-n2); x <= min(n1, k); x++ {
		const rounding = 1 + 1e-7
		if q := probability(x); q <= observed*rounding {
			p += q
		}
	}
	return min(p, 1)
}

func logChoose(n, k int) float64 { return logFactorial(n) - logFactorial(k) - logFactorial(n-k) }

func logFactorial(n int) float64 {
	value, _ := math.Lgamma(float64(n) + 1)
	return value
}

// MannWhitney returns the two-sided p-value of the Mann-Whitney U test for the hypothesis that two samples have the
// same distribution (Annals of Mathematical Statistics 18, 1947). It uses the normal approximation with corrections
// for ties and continuity. The shift is positive if the values of b tend to be larger. If a sample is empty, p is 1.
func MannWhitney(a, b []float64) (p, shift float64) {
	type value struct {
		x     float64
		fromB bool
	}
	all := each.Map(a, func(x float64) value { return value{x, false} })
	for _, x := range b {
		all = append(all, value{x, true})
	}
	slices.SortFunc(all, func(v, w value) int { return cmp.Compare(v.x, w.x) })
	na, nb, n := float64(len(a)), float64(len(b)), float64(len(all))
	var rankSum, ties float64 // ranks of b; t^3-t over all groups of t ties
	for i := 0; i < len(all); {
		j := i
		for j < len(all) && cmp.Compare(all[j].x, all[i].x) == 0 {
			j++
		}
		t, rank := float64(j-i), float64(i+j+1)/2
		ties += t*t*t - t
		for ; i < j; i++ {
			if all[i].fromB {
				rankSum += rank
			}
		}
	}
	u := rankSum - nb*(nb+1)/2
	shift = u - na*nb/2
	variance := na * nb / 12 * (n + 1 - ties/(n*(n-1)))
	if na == 0 || nb == 0 || !(variance > 0) {
		return 1, 0
	}
	z := max(0, math.Abs(shift)-0.5) / math.Sqrt(variance)
	return math.Erfc(z / math.Sqrt2), shift
}

// normalQuantile returns a quantile of the standard normal distribution.
func normalQuantile(p float64) float64 { return math.Sqrt2 * math.Erfinv(2*p-1) }
