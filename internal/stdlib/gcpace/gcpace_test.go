package gcpace

import "testing"

func TestPercent(t *testing.T) {
	b := Budget{Bytes: 24 << 20, MaxPercent: 400}
	for live, want := range map[uint64]int{0: 400, 1 << 20: 400, 12 << 20: 200, 24 << 20: 100, 1 << 30: 50} {
		if got := b.percent(live); got != want {
			t.Errorf("%d live bytes: %d %%, want %d %%", live, got, want)
		}
	}
}
