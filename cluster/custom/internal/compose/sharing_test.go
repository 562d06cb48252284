package compose

import (
	"testing"

	"chaosctl/internal/sys/container"
)

func TestSharingOfBinds(t *testing.T) {
	const own, shared = container.Bind, container.SharedBind
	cases := []struct {
		service, source, awaits string
		replicas                int // 0 for a job
		kind                    container.MountKind
		within                  string
	}{
		{"chown", "/p/data", "", 0, shared, "/p/data"},
		{"db", "/p/data", "chown", 1, own, "/p/data"},
		{"certs", "/p/certs", "", 0, shared, "/p/certs"},
		{"proxy", "/p/certs/proxy", "certs", 1, own, "/p/certs"},
		{"early", "/p/certs/early", "", 1, own, ""},
		{"web", "/p", "", 2, shared, ""},
		{"alone", "/q", "", 0, own, ""},
	}
	p := &Project{}
	for _, c := range cases {
		p.Services = append(p.Services, Service{
			Name: c.service, Replicas: c.replicas, DependsOn: map[string]string{c.awaits: completed},
			Container: container.Spec{Mounts: []container.Mount{{Kind: own, Source: c.source}}},
		})
	}
	s := p.Sharing(func(name string) bool { return p.Service(name).Replicas == 0 })
	for _, c := range cases {
		if m := s.Mounts(c.service)[0]; m.Kind != c.kind || m.Within != c.within {
			t.Errorf("got %+v, want %+v", m, c)
		}
	}
}
