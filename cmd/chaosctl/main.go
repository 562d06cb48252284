// Command chaosctl injects faults into replicated services and checks their guarantees.
package main

import (
	"os"

	chaos "chaosctl"
	"chaosctl/runner/natsengine"
)

func main() {
	r := chaos.Builtin()
	r.Programs = append(r.Programs, natsengine.Program())
	os.Exit(chaos.Main(r))
}
