package lab_test

import (
	"testing"

	"chaosctl/cluster/lab"
)

func TestAbilities(t *testing.T) {
	type abilities struct{ isDisposable, scalesLocally, hasPrivateMounts bool }
	for _, test := range []struct {
		kind lab.Kind
		want abilities
	}{
		{lab.Kind{Name: "sandbox", Sandboxed: true}, abilities{true, true, true}},
		{lab.Kind{Name: "plain", SharesHost: true}, abilities{true, true, false}},
		{lab.Kind{Name: "hosts", Machines: 3}, abilities{true, false, false}},
		{lab.Kind{Name: "attach", Attached: 3}, abilities{}},
	} {
		k := test.kind
		if got := (abilities{k.IsDisposable(), k.ScalesLocally(), k.HasPrivateMounts()}); got != test.want {
			t.Errorf("%s: got %+v, want %+v", k.Name, got, test.want)
		}
	}
}
