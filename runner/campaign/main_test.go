package campaign_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/system"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/test/support/fakelab"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(campaign.Programs(registry()), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

// registry has only the fake lab and its store.
func registry() runner.Registry {
	r, store := catalog.Builtin(), &fakelab.Store{Lab: fakelab.New()}
	r.Systems, r.Labs = []system.Kind{store.Kind()}, []lab.Kind{store.Lab.Kind()}
	return r
}

func plan(t *testing.T, r runner.Registry, q campaign.Request) *campaign.Plan {
	t.Helper()
	p, err := campaign.New(t.Context(), r, q)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
