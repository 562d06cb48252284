package fault_test

import (
	"errors"
	"slices"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

func TestPortSets(t *testing.T) {
	kinds := fault.WithPorts([]fault.Kind{{
		Spec: fault.Spec{Name: "cut", Params: []fault.Param{fault.PortSetParam("port", "the ports")}},
		New: func(p *fault.Params) fault.Injector {
			p.PortSet("port")
			return struct{ fault.Injector }{}
		},
	}}, map[string][]int{"peer": {2380}})
	for text, want := range map[string]string{
		"all": "cut", "80": "cut(port=80)", "peer+80": "cut(port=80+2380)", "7002+7000-7001+7001": "cut(port=7000-7002)",
		"0": "", "65536": "", "9-8": "", "client": "", "80+": "", "all+80": "", "1+3+5+7+9+11+13+15": "",
	} {
		f, err := fault.Parse(kinds, "cut(port="+text+")")
		_, isRefused := errors.AsType[*fault.ParameterError](err)
		if f.Text != want || isRefused != (want == "") || slices.Contains(f.Spec.Needs.Lab, lab.Ports) != (want != "" && text != "all") {
			t.Errorf("port=%s: got %q with the needs %v, %v, want %q", text, f.Text, f.Spec.Needs.Lab, err, want)
		}
	}
}
