package cli

import "testing"

func TestGCPercent(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{0: 400, 1 << 20: 400, 12 << 20: 200, 24 << 20: 100, 1 << 40: 50} {
		if got := gcPercent(live); got != want {
			t.Errorf("with %d live bytes: %d %%, want %d %%", live, got, want)
		}
	}
}
