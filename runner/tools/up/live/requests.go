package live

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/runner/tools/up/api"
)

// requests returns those that each link has carried since the start of the cluster.
func (s *Session) requests() (api.Traffic, error) {
	all := api.Traffic{Links: []api.Link{}}
	d, err := s.deployment()
	if err != nil || d.proxy == nil {
		return all, err
	}
	roles := d.Catalog.rolesWithCaller()
	byLink := d.proxy.Requests()
	inOrder := func(a, b proxy.Link) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) }
	for _, l := range slices.SortedFunc(maps.Keys(byLink), inOrder) {
		link := api.Link{From: l.From, To: l.To, FromRole: roles.Of(l.From).Name, ToRole: roles.Of(l.To).Name, Requests: []api.Request{}}
		for _, e := range byLink[l].Entries {
			link.Requests = append(link.Requests, api.Request{
				Name: d.Redactor.Text(e.Name), Protocol: e.Protocol, Count: e.Count, IsRead: e.IsRead, IsHandshake: e.IsHandshake,
			})
		}
		for obstacle := range byLink[l].Obstacles {
			link.Limits = append(link.Limits, obstacle.String())
		}
		slices.Sort(link.Limits)
		all.Links = append(all.Links, link)
	}
	return all, nil
}
