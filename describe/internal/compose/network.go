package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// connect sets the dependencies and the host names of the services. The configs include those that do not run.
func (l *loader) connect(p *Project, configs map[string]types.ServiceConfig, declared mapping) {
	for i := range p.Services {
		s := &p.Services[i]
		c := configs[s.Name]
		l.addAliases(s, c)
		joinNetworks(s, c, p.Name, declared)
		s.Published = publishedPorts(c)
		s.Mappings = mappings(c)
		needs := types.DependsOnConfig{}
		for _, link := range c.Links {
			name, alias, hasAlias := strings.Cut(link, ":")
			if needs[name] = (types.ServiceDependency{Condition: Started, Required: true}); hasAlias && p.Service(name) != nil {
				p.Service(name).Aliases = append(p.Service(name).Aliases, alias)
			}
		}
		maps.Copy(needs, c.DependsOn)
		s.DependsOn = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(needs)) {
			need, path := needs[name], "services."+s.Name+".depends_on"
			switch other, exists := configs[name]; {
			case !slices.Contains([]string{Started, healthy, completed}, need.Condition):
				l.refusef(path, "the condition %q must be %s, %s or %s", need.Condition, Started, healthy, completed)
			case p.Service(name) != nil:
				s.DependsOn[name] = need.Condition
				if !need.Required {
					s.Optional = append(s.Optional, name)
				}
			case !need.Required || slices.Contains(l.Skip, name):
			case !exists:
				l.refusef(path, "unknown service %q%s", name, suggestion(name, slices.Sorted(maps.Keys(configs))))
			case !other.HasProfile(l.Profiles):
				l.refusef(path, "%s does not run: list %s under compose.profiles", name, other.Profiles[0])
			}
		}
	}
	for _, s := range p.Services {
		if slices.Contains(p.Needs(s.Name), s.Name) {
			l.refusef("services."+s.Name+".depends_on", "it is part of a cycle: remove a dependency, so that one service can start first")
			break
		}
	}
	l.checkNetworks(p, configs)
}

// Needs returns the direct and indirect dependencies of a service, each after its own.
func (p *Project) Needs(name string) (all []string) {
	seen := map[string]bool{}
	var visit func(string)
	visit = func(name string) {
		for _, next := range slices.Sorted(maps.Keys(cmp.Or(p.Service(name), &Service{}).DependsOn)) {
			if !seen[next] {
				seen[next] = true
				visit(next)
				all = append(all, next)
			}
		}
	}
	visit(name)
	return all
}

func (l *loader) addAliases(s *Service, c types.ServiceConfig) {
	names := []string{c.ContainerName, c.Hostname}
	if c.DomainName != "" {
		names = append(names, cmp.Or(c.Hostname, c.Name)+"."+c.DomainName)
	}
	for _, network := range networks(c) {
		n := cmp.Or(c.Networks[network], &types.ServiceNetworkConfig{})
		names = append(names, n.Aliases...)
		for key, address := range map[string]string{"ipv4_address": n.Ipv4Address, "ipv6_address": n.Ipv6Address} {
			if address != "" {
				l.unsupported(c.Name, "networks."+network+"."+key, key, "chaosctl chooses the addresses of nodes")
			}
		}
	}
	for _, name := range names {
		s.addAlias(name)
	}
}

func (s *Service) addAlias(name string) {
	if name != "" && name != s.Name && !slices.Contains(s.Aliases, name) {
		s.Aliases = append(s.Aliases, name)
	}
}

// joinNetworks adds NAME.NETWORK for each name that a service has in a network, because Docker resolves both forms.
func joinNetworks(s *Service, c types.ServiceConfig, project string, declared mapping) {
	for _, key := range networks(c) {
		network := networkName(project, key, section(declared, key))
		s.Networks = append(s.Networks, network)
		names := []string{c.Name, c.ContainerName, c.Hostname}
		if settings := c.Networks[key]; settings != nil {
			names = append(names, settings.Aliases...)
		}
		for _, name := range names {
			if name != "" {
				s.addAlias(name + "." + network)
			}
		}
	}
}

// networkName returns the name that Docker gives to the network under a key.
func networkName(project, key string, settings mapping) string {
	if name, _ := settings["name"].(string); name != "" {
		return name
	}
	if settings["external"] == true {
		return key
	}
	return project + "_" + key
}

// HostNames returns the names of a replica, counted from 0. No other replica has the first one.
func (p *Project) HostNames(service string, replica int) []string {
	s := p.Service(service)
	own := fmt.Sprintf("%s-%s-%d", p.Name, service, replica+1)
	names := []string{service, own}
	if s.Replicas > 1 {
		names = []string{own, service}
	}
	for _, network := range s.Networks {
		names = append(names, own+"."+network)
	}
	return append(names, s.Aliases...)
}

func publishedPorts(c types.ServiceConfig) []int {
	c.Expose = nil
	return ports(c)
}

// mappings takes the first port of a range on the host, as Docker does if that is free.
func mappings(c types.ServiceConfig) (all []Mapping) {
	for _, p := range c.Ports {
		first, _, _ := strings.Cut(p.Published, "-")
		if host, err := strconv.ParseUint(first, 10, 16); err == nil && host > 0 && p.Protocol != "sctp" {
			all = append(all, Mapping{Host: int(host), Container: int(p.Target), IsUDP: p.Protocol == "udp"})
		}
	}
	return all
}

func networks(c types.ServiceConfig) []string {
	if len(c.Networks) == 0 {
		return []string{"default"}
	}
	return slices.Sorted(maps.Keys(c.Networks))
}

// checkNetworks finds what changes because all nodes are in one network.
func (l *loader) checkNetworks(p *Project, configs map[string]types.ServiceConfig) {
	for i, a := range p.Services {
		for _, b := range p.Services[:i] {
			if _, meet := common(networks(configs[a.Name]), networks(configs[b.Name])); meet {
				continue
			}
			l.notef("the networks are joined into one, so every service can reach every other")
			if name, isShared := common(p.HostNames(a.Name, 0), p.HostNames(b.Name, 0)); isShared {
				l.refusef("services."+a.Name+".networks", "%s also names %s in another network, and chaosctl joins the networks: choose another name", name, b.Name)
			}
		}
	}
}

func common(a, b []string) (string, bool) {
	for _, element := range a {
		if slices.Contains(b, element) {
			return element, true
		}
	}
	return "", false
}
