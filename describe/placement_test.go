package describe_test

import (
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestPlacement(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse("placement: sharded\n"+withRoles, ".")
	if err != nil {
		t.Fatal(err)
	}
	if k := d.Kind(); !k.Sharded || k.Defaults.Copies != 1 {
		t.Errorf("sharded is %v, with %d copies", k.Sharded, k.Defaults.Copies)
	}
	const want = `line 1, column 1: placement: unknown placement "shardet": did you mean sharded?`
	if _, err := describe.Parse("placement: shardet\n"+withRoles, "."); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}
