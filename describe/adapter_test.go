package describe_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/examplestore"
	"chaosctl/describe"
	"chaosctl/test/support/systemtest"
)

// storeCommand has the test binary run a node of the example store.
const storeCommand = "example-store"

func TestMain(m *testing.M) {
	if len(os.Args) == 5 && os.Args[1] == storeCommand {
		if err := examplestore.Serve(context.Background(), os.Args[2], os.Args[3], strings.Split(os.Args[4], ",")); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// TestExamples uses the example store as the definitions that chaosctl init writes describe it, with and without read_all.
func TestExamples(t *testing.T) {
	t.Parallel()
	for _, protocol := range []string{describe.HTTP, describe.Commands} {
		if _, err := exec.LookPath("curl"); err != nil && protocol == describe.Commands {
			t.Fatal("the example uses curl: install it")
		}
		example := describe.Example{
			Protocol: protocol, File: "x.yaml", Name: "x", Port: 8080, HasHealth: true,
			Command: os.Args[0] + " " + storeCommand + " {{.Address}} {{.Dir}} {{.Peers}}",
		}
		text, err := example.Text()
		if err != nil {
			t.Fatal(err)
		}
		for name, definition := range map[string]string{
			protocol: text, protocol + " without read_all": regexp.MustCompile(`read_all:\n.*\n`).ReplaceAllString(text, ""),
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				d, err := describe.Parse(definition, t.TempDir())
				if err != nil {
					t.Fatal(err)
				}
				systemtest.Replicates(t, adapterOf(d, 10*time.Second), 2)
			})
		}
	}
}

func adapterOf(d *describe.Definition, timeout time.Duration) cluster.System {
	return d.Kind().Open(system.Options{Timeout: timeout}).(cluster.System)
}
