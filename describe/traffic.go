package describe

import "chaosctl/cluster/system"

// traffic says how the nodes talk to each other. A nil value means that this is not known.
type traffic struct {
	HTTP  *bool `yaml:"http"`  // by HTTP/1 requests that the proxy can read
	Names *bool `yaml:"names"` // they keep resolving each other's host names
}

// describeTraffic adds what faults of the network need to know.
func describeTraffic(d *Definition, t *topology, k *system.Kind) {
	add := func(c system.Capability, has *bool) {
		if isTrue(has) {
			k.Capabilities = append(k.Capabilities, c)
		}
		if has == nil {
			k.Unconfirmed = append(k.Unconfirmed, c)
		}
	}
	add(system.HTTPBetweenNodes, d.Traffic.HTTP)
	add(system.ResolvesNames, d.Traffic.Names)
	k.NamedPorts = map[string][]int{}
	var all []map[string]int
	for _, n := range sectionsOf(d) {
		all = append(all, n.Ports)
	}
	for i := 0; t.attached(i) != nil; i++ {
		all = append(all, t.attached(i).Ports)
	}
	for _, ports := range all {
		for name, port := range ports {
			k.NamedPorts[name] = append(k.NamedPorts[name], port)
		}
	}
}
