package exchange

import "testing"

func TestFindPrefersTheLastFailure(t *testing.T) {
	Observe(t.Context(), func() Exchange { panic("describe was called without a log") })
	ctx, log := Watch(t.Context())
	for _, e := range []Exchange{
		{Path: "operations.order.1", Response: "first failure"},
		{Path: "operations.order.2", Response: "second failure"},
		{Path: "operations.order.2", Response: "success", IsOK: true},
		{Path: "read", Response: "old", IsOK: true},
		{Path: "read", Response: "new", IsOK: true},
		{Path: "read_all", Response: "list"},
	} {
		Observe(ctx, func() Exchange { return e })
	}
	for path, want := range map[string]string{"operations.order": "second failure", "read": "new", "operations.or": "list"} {
		if got := log.Find(path, "read_all"); got.Response != want {
			t.Errorf("%s: got %+v, want %s", path, got, want)
		}
	}
}
