package compose_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/compose"
	"chaosctl/internal/stdlib/each"
)

// planStorage takes the services whose names begin with db for holders, and those with job for jobs.
func planStorage(t *testing.T, services ...string) *compose.Storage {
	text := "volumes: {vol: {}}\nservices:\n"
	for _, s := range services {
		text += "  " + strings.Replace(s, ": ", ": {image: x, volumes: ", 1) + "}\n"
	}
	p := load(t, compose.Options{}, text)
	return p.PlanStorage(each.Map(p.Services, func(s compose.Service) compose.Instance {
		return compose.Instance{Service: s.Name, Disk: s.Name, HoldsData: strings.HasPrefix(s.Name, "db"), IsJob: s.Name == "job"}
	}))
}

func TestStorage(t *testing.T) {
	for name, c := range map[string]struct {
		services []string
		mounts   []string // of the first one, as TARGET SOURCE PATH HOME
	}{
		"alone":                  {[]string{"db: [vol:/d]"}, []string{"/d vol  "}},
		"only read":              {[]string{"db: [/p:/d:ro]", "web: [/p:/d:ro]"}, []string{"/d /p  "}},
		"holder before writer":   {[]string{"web: [vol:/w]", "db: [vol:/d]"}, []string{"/w vol  db"}},
		"writer before reader":   {[]string{"db: [vol:/d:ro]", "web: [vol:/w]"}, []string{"/d vol  web"}},
		"two holders":            {[]string{"db1: [vol:/d]", "db2: [vol:/d]"}, []string{"/d vol  shared"}},
		"nested in one service":  {[]string{"db: [/p/a:/a, /p:/p]"}, []string{"/a /p a ", "/p /p  "}},
		"nested in two":          {[]string{"db: [/p/a:/d]", "web: [/p:/w]"}, []string{"/d /p a db"}},
		"read from above":        {[]string{"web: [/p:/w:ro]", "db: [/p/a:/d]"}, []string{"/w /p  ", "/w/a /p/a  db"}},
		"hidden by a volume":     {[]string{"web: [/p:/w:ro, /w/a]", "db: [/p/a/b:/d]"}, []string{"/w /p  ", "/w/a   "}},
		"a part for each holder": {[]string{"job: [/p:/j]", "db1: [/p/1:/d]", "db2: [/p/2:/d]"}, []string{"/j /p  ", "/j/1 /p/1  db1", "/j/2 /p/2  db2"}},
	} {
		t.Run(name, func(t *testing.T) {
			first, _, _ := strings.Cut(c.services[0], ":")
			equal(t, c.mounts, each.Map(planStorage(t, c.services...).Mounts(first), func(m container.Mount) string {
				return fmt.Sprintf("%s %s %s %s", m.Target, m.Source, m.Path, m.Home)
			}))
		})
	}
}

func TestReachOfDiskFaults(t *testing.T) {
	s := planStorage(t, "db: [vol:/d], depends_on: [job]", "web: [vol:/w], depends_on: [db]", "job: [vol:/j]")
	equal(t, []int{1, 2}, s.Guests(0))
	equal(t, 1, len(s.Spared(1, []int{1})))
	equal(t, 0, len(s.Spared(1, []int{0, 1})))
	equal(t, []container.Seed{{Image: "job", Path: "/j"}, {Image: "db", Path: "/d"}, {Image: "web", Path: "/w"}}, s.Mounts("web")[0].Seeds)
}
