package search_test

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/search"
)

func TestTrustedRoleKeepsItsFilesAndFunctions(t *testing.T) {
	const db = 2
	roles := applicationRoles()
	roles[1].Trusted = true
	c := application()
	c.functions = []profile.Function{{Role: "db", Work: "load", Name: "int2eq"}, {Role: "web", Work: "load", Name: "main.pay"}}
	c.functionGaps = []string{"a node cannot be traced"}
	c.run(t, thorough(t, 1, roles.Size(), roles), 70)
	c.want(t, `kill\(node=2`, `power_cut\(node=2`, `disk_error\(node=2`, `function=main.pay`)
	inside := regexp.MustCompile(`^crash_at|file=table|torn=(true|appends)|short=true|^disk_error.*operation=(sync|read)`)
	for _, f := range c.faults() {
		if inside.MatchString(f.String()) && slices.Contains(f.Aim(roles.Size(), db).Among, db) {
			t.Errorf("%v tests the database itself", f)
		}
	}
}

// firstClusters returns the cycles of the clusters that an idle host runs within about half a minute.
func firstClusters(t *testing.T, c *campaign, roles history.Roles) *campaign {
	t.Helper()
	config := thorough(t, 1, roles.Size(), roles)
	config.For = 3 * time.Minute
	config.Elastic = true
	return c.run(t, config, 15)
}

func TestDependenciesAreDownAndHangEarly(t *testing.T) {
	roles := append(applicationRoles(), history.Role{Name: "broker", Count: 1, Trusted: true})
	firstClusters(t, application(), roles).want(t, `(?m)^kill\(node=2,down=12s\) with`, `(?m)^kill\(node=5,down=12s\) with`)
}

func TestShortSearchLetsEachDependencyHangAlone(t *testing.T) {
	roles := append(applicationRoles(), history.Role{Name: "broker", Count: 1, Trusted: true})
	config := thorough(t, 1, roles.Size(), roles)
	config.For = 25 * time.Second
	application().run(t, config, 4).want(t,
		`(?m)^pause\(node=2,for=7s\) with`, `(?m)^pause\(node=5,for=7s\) with`, `(?m)^partition\(nodes=4,for=7s\) with`)
}

func TestOnlyADependencyBehindABufferGetsABacklog(t *testing.T) {
	roles := append(applicationRoles(), history.Role{Name: "broker", Count: 1, Trusted: true})
	c := application()
	c.buffersDuring = "pause(node=5"
	firstClusters(t, c, roles).want(t, `(?m)^kill\(node=5,down=12s\) with\(clients=32,burst=4000\)`)
	if slices.Contains(c.seen, "backlog for db: kill") {
		t.Error("the database gets a backlog, although no change is accepted without it")
	}
}

func TestOptionalRoleGetsNoBacklog(t *testing.T) {
	roles := append(applicationRoles(), history.Role{Name: "cache", Count: 1, Trusted: true, Optional: true})
	c := application()
	c.buffersDuring = "pause(node=5"
	firstClusters(t, c, roles).want(t, `(?m)^pause\(node=5,for=12s\) with`)
	if slices.Contains(c.seen, "backlog for cache: kill") {
		t.Error("the cache gets a backlog, although the service only goes on without it")
	}
}

func TestDependencyWithAStandbyFailsOverEarly(t *testing.T) {
	roles := applicationRoles()
	roles[1].Count = 2
	roles[1].Trusted = true
	firstClusters(t, application(), roles).want(t, `(?m)^after 500ms pause\(node=2,for=12s\) with`, `kill\(node=2\+3,down=12s\)`)
}

func TestStandbyMayConnectLate(t *testing.T) {
	roles := append(applicationRoles(), history.Role{Name: "standby", Count: 1, HoldsData: true, Trusted: true})
	g := search.New(thorough(t, 1, roles.Size(), roles))
	g.Recall(metrics.Record{Profile: &profile.Profile{Survey: &profile.Survey{}}})
	for _, caller := range []string{"web", "standby"} {
		g.Recall(metrics.Record{Profile: &profile.Profile{Links: []profile.Link{{From: caller, To: "db", Protocol: profile.TCP}}}})
		if got := slices.Contains(g.TakeNewTargets(), "failover of db: pause"); got != (caller == "standby") {
			t.Errorf("a failover after the link from %s: %v", caller, got)
		}
	}
}

func TestDependencyOfAWorkerAlsoEndsWhileThatIsIdle(t *testing.T) {
	application().run(t, thorough(t, 1, 5, applicationRoles()), 40).want(t, `(?m)^on idle after 2s kill\(node=2,down=12s\) with`)
}
