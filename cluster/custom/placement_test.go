package custom_test

import (
	"strings"
	"testing"

	"chaosctl/cluster/custom"
)

func TestPlacement(t *testing.T) {
	t.Parallel()
	d, err := custom.Parse("placement: sharded\n"+withRoles, ".")
	if err != nil {
		t.Fatal(err)
	}
	if k := d.Kind(); !k.Sharded || k.Defaults.Copies != 1 {
		t.Errorf("sharded is %v, with %d copies", k.Sharded, k.Defaults.Copies)
	}
	const want = `line 1, column 1: placement: unknown placement "shardet": did you mean sharded?`
	if _, err := custom.Parse("placement: shardet\n"+withRoles, "."); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}
