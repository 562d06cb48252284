//go:build integration

package sandbox

// Unexported names for the tests in sandbox_test.
var (
	ExplainStart = explainStart
	ExplainStep  = explainStep
	HostsTable   = hostsTable
)

const (
	MakeMountsPrivate = makeMountsPrivate
	MountProc         = mountProc
	SetUpNetwork      = setUpNetwork
)

// CutNodes returns the nodes at which the links would be cut.
func CutNodes(links []Link, nodes int) []int {
	var at []int
	for _, s := range switchesAtReceivers(links, nodes) {
		at = append(at, s.node)
	}
	return at
}
