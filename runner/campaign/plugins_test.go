package campaign_test

import (
	"testing"

	"chaosctl/runner/campaign"
)

func TestNamesFault(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"x": true, "all": true, "kill then x(for=1s)": true, `y(a=")\"")and x`: true, "xy": false, "y(a=x, x = 1)": false, `y(a=") x (")`: false,
	} {
		if got := campaign.NamesFault([]string{"pause", text}, "x"); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
