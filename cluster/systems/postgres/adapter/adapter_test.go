//go:build integration

package adapter_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/systems/postgres"
	"chaosctl/cluster/systems/postgres/adapter"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/systemtest"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == adapter.MemberCommand {
		if err := adapter.ServeMember(context.Background(), os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

func TestAdapter(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	program, err := postgres.Find("postgres")
	if err != nil {
		t.Fatal(err)
	}
	for name, synchronous := range map[string]bool{"asynchronous": false, "synchronous": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			template := filepath.Join(t.TempDir(), "template")
			replicates := systemtest.ReplicatesAsynchronously
			if synchronous {
				replicates = systemtest.Replicates
			}
			replicates(t, adapter.New(adapter.Options{Program: program, Template: template, Timeout: 10 * time.Second, Synchronous: synchronous}), 2)
		})
	}
}
