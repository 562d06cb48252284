package checksystem

import (
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/runner"
	"chaosctl/runner/load"
	"chaosctl/runner/workload"
	"chaosctl/test/support/fakelab"
)

func registryOf(kind system.Kind, l *fakelab.Lab) runner.Registry {
	return runner.Registry{Systems: []system.Kind{kind}, Labs: []lab.Kind{l.Kind()}, Workloads: []load.Kind{workload.All()[0].Kind()}}
}
