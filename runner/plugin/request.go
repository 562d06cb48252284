package plugin

import (
	"fmt"
	"strings"
)

// request is the line on the stdin of a plug-in.
type request struct {
	Protocol int               `json:"protocol"`
	Verb     string            `json:"verb"`
	Name     string            `json:"name"`
	Params   map[string]string `json:"params,omitempty"`
	*topology
	History *plainHistory `json:"history,omitempty"`
}

// topology is the part of a request that only calls beside a node have.
type topology struct {
	Node    node   `json:"node"` // the selected one
	Nodes   []node `json:"nodes"`
	Primary int    `json:"primary"`
	Quorum  int    `json:"quorum"`
	Seed    int32  `json:"seed"`  // small enough for awk and JavaScript
	State   string `json:"state"` // a folder that lasts until the fault is healed
}

type node struct {
	Number  int    `json:"number"`
	Address string `json:"address"`
	Dir     string `json:"dir"`
	PIDs    []int  `json:"pids"` // empty if it has ended
}

// stateVariable also marks the processes of one injection.
const stateVariable = "CHAOSCTL_STATE"

// environment repeats the request for programs without a JSON parser.
func (r request) environment() []string {
	env := []string{fmt.Sprint("CHAOSCTL_PROTOCOL=", r.Protocol), "CHAOSCTL_VERB=" + r.Verb, "CHAOSCTL_NAME=" + r.Name}
	for name, value := range r.Params {
		env = append(env, paramVariable(name)+"="+value)
	}
	if r.topology == nil {
		return env
	}
	var peers []string
	for _, n := range r.Nodes {
		if n.Number != r.Node.Number {
			peers = append(peers, n.Address)
		}
	}
	return append(env,
		fmt.Sprint("CHAOSCTL_NODE=", r.Node.Number), "CHAOSCTL_ADDRESS="+r.Node.Address, "CHAOSCTL_DIR="+r.Node.Dir,
		"CHAOSCTL_PIDS="+strings.Trim(fmt.Sprint(r.Node.PIDs), "[]"), "CHAOSCTL_PEERS="+strings.Join(peers, " "),
		fmt.Sprint("CHAOSCTL_NODES=", len(r.Nodes)), fmt.Sprint("CHAOSCTL_PRIMARY=", r.Primary), fmt.Sprint("CHAOSCTL_QUORUM=", r.Quorum),
		fmt.Sprint("CHAOSCTL_SEED=", r.Seed), stateVariable+"="+r.State,
	)
}

func paramVariable(name string) string {
	return "CHAOSCTL_PARAM_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}
