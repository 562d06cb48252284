// Command shortmix is chaosctl with two schedules of the general mix, so that a self-test can pass after two healthy cycles.
package main

import (
	"os"

	"chaosctl"
)

func main() {
	r := chaos.Builtin()
	r.Mix = []string{"kill_primary_mid_write", "lose_nodes(count=1) then at once power_cut(node=all) with(writes=200)"}
	os.Exit(chaos.Main(r))
}
