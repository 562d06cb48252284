package describe

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
)

// upSection adjusts what the command of chaosctl up finds.
type upSection struct {
	Env map[string]string `yaml:"env"`
}

func checkUp(s *service, m *mistakes) {
	for name, text := range s.topology.up.Env {
		key := "up.env." + name
		switch {
		case !regexp.MustCompile(`^[^=\s\x00]+$`).MatchString(name):
			m.add(key, "it must be the name of a variable, such as DATABASE_URL")
		case name == "CHAOS_URL":
			m.add(key, "chaosctl up sets this variable itself: remove it")
		}
		m.checkText(key, text, exampleVariables(s))
	}
}

// suiteProvider implements cluster.SuiteProvider.
type suiteProvider struct{ *session }

var _ cluster.SuiteProvider = (*adapter)(nil)

// SuitePorts implements cluster.SuiteProvider.
func (p suiteProvider) SuitePorts(nodes int) (ports []cluster.SuitePort) {
	t := p.topology
	for node := range nodes {
		section, _ := t.node(node)
		own := slices.Sorted(maps.Values(section.Ports))
		if port := t.portOf(node); port != 0 {
			own = append(own, port)
		}
		if t.compose != nil {
			service := t.compose.project.Service(t.roles.Of(node).Name)
			own = append(own, service.Ports...)
			for _, m := range service.Mappings {
				ports = append(ports, cluster.SuitePort{Local: m.Host, Node: node, Target: m.Container, IsUDP: m.IsUDP, IsPublished: true})
			}
		}
		for _, port := range own {
			ports = append(ports, cluster.SuitePort{Local: port, Node: node, Target: port})
		}
	}
	return ports
}

// RedisNodes implements cluster.SuiteProvider.
func (p suiteProvider) RedisNodes(nodes int) (found []int) {
	for node := range nodes {
		if section, _ := p.topology.node(node); section.system == redisSystem {
			found = append(found, node)
		}
	}
	return found
}

// SuiteVariables implements cluster.SuiteProvider.
func (p suiteProvider) SuiteVariables(primary cluster.NodeConfig) (env []string, err error) {
	texts := p.topology.up.Env
	v := p.variables(primary)
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		value, err := expand.Text(texts[name], v)
		if err != nil {
			return nil, fmt.Errorf("up.env.%s: %w", name, err)
		}
		if strings.Contains(value, "\x00") {
			return nil, fmt.Errorf("up.env.%s: the value has a zero byte, which no variable can hold", name)
		}
		env = append(env, name+"="+value)
	}
	return env, nil
}
