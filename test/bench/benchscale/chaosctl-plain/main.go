// Command chaosctl-plain is chaosctl without the NATS server, for comparison.
package main

import (
	"os"

	chaos "chaosctl"
)

func main() { os.Exit(chaos.Main(chaos.Builtin())) }
