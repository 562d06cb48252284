package describe

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
)

const (
	httpPort  = 80
	httpsPort = 443
)

// standIn returns the public names of a role, and the ports that lead to its own. It skips those that the role opens itself.
func (r *role) standIn() cluster.StandIn {
	s := cluster.StandIn{Port: r.Port}
	ports := []int{httpPort, httpsPort}
	for _, public := range r.PublicNames {
		name, text, _ := strings.Cut(public, ":")
		s.Names = each.AppendNew(s.Names, strings.ToLower(name))
		if port, err := strconv.Atoi(text); err == nil {
			ports = each.AppendNew(ports, port)
		}
	}
	own := slices.AppendSeq([]int{r.Port}, maps.Values(r.Ports))
	s.PublicPorts = slices.DeleteFunc(ports, func(port int) bool { return slices.Contains(own, port) })
	return s
}

func checkPublicNames(d *Definition, m *mistakes) {
	hostName := regexp.MustCompile(`^(?i)(\*\.)?([a-z0-9_-]+\.)+[a-z][a-z0-9-]*(:[1-9]\d{0,4})?$`)
	owners := map[string]string{}
	for _, described := range d.roles {
		r := d.Roles[described.Name]
		path := "roles." + described.Name + ".public_names"
		s := r.standIn()
		for _, name := range r.PublicNames {
			if !hostName.MatchString(name) {
				m.add(path, "%q must be a host name, such as api.stripe.com, *.s3.amazonaws.com or smtp.example.com:587", name)
			}
		}
		for _, name := range s.Names {
			if owner, isTaken := owners[name]; isTaken {
				m.add(path, "the role %s has the name %s too: remove one of them", owner, name)
			}
			owners[name] = described.Name
		}
		switch {
		case len(r.PublicNames) == 0:
		case d.Attach != nil:
			m.add(path, "only a sandbox can resolve them, but the nodes run already: remove the key")
		case r.hasNoPort:
			m.add(path, "the role needs a port, to which its public ports lead")
		case !slices.Contains(s.PublicPorts, httpsPort):
			m.add(path, "chaosctl serves HTTPS for them on port 443: give the mock another port")
		case !isPort(slices.Max(s.PublicPorts)):
			m.add(path, "a port must be from 1 to 65535")
		}
	}
}

// tlsFacts returns those of cluster.Facts, by node.
func tlsFacts(d *Definition) (standIns map[int]cluster.StandIn, decrypts map[int]bool) {
	standIns, decrypts = map[int]cluster.StandIn{}, map[int]bool{}
	for name, r := range d.Roles {
		for _, node := range d.roles.Members(name) {
			if len(r.PublicNames) > 0 {
				standIns[node] = r.standIn()
			}
			if r.Decrypt != nil {
				decrypts[node] = *r.Decrypt
			}
		}
	}
	return standIns, decrypts
}
