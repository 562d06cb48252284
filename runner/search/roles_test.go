package search_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
)

func TestFirstHundredFaultsHitEachRoleAndLink(t *testing.T) {
	roles := applicationRoles()
	for seed := range uint64(5) {
		c := application().run(t, thorough(t, seed, roles.Size(), roles), 25)
		first := c.faults()[:100]
		want := func(role, text string, kinds ...string) {
			for _, kind := range kinds {
				isHit := slices.ContainsFunc(first, func(f fault.Fault) bool {
					isOther := func(node int) bool { return roles.Of(node).Name != role }
					return f.Name == kind && strings.Contains(f.String(), text) && !slices.ContainsFunc(f.Aim(roles.Size(), 0).Among, isOther)
				})
				if !isHit {
					t.Errorf("seed %d: no %s of %s %s", seed, kind, role, text)
				}
			}
		}
		for _, role := range []string{"web", "db", "worker"} {
			want(role, "", "kill", "stop", "pause", "partition", "power_cut")
		}
		for _, link := range c.usual.Links {
			want(link.To, "peers="+link.From, "latency", "delay_requests", "reset_connections", "drop_acks")
		}
		want("db", "", "disk_error")
		want("mail", "peers=worker", "http_error")
		i := slices.IndexFunc(first, func(f fault.Fault) bool { return strings.Contains(f.String(), "peers=worker,status=504") })
		if i < 0 || first[i].Duration < time.Second {
			t.Errorf("seed %d: the first HTTP error is too short for the later steps of an exchange", seed)
		}
	}
}

func TestOnlyUsedLinksAndDisksAreHit(t *testing.T) {
	roles := applicationRoles()
	c := application().run(t, thorough(t, 1, roles.Size(), roles), 80)
	c.want(t, `drop_acks\(node=2,\S*peers=web\)`, `drop_acks\(node=[01],direction=out\S*peers=db\)`, `http_error\(node=4,\S*peers=worker\S*delivered=true`,
		`delay_requests\(node=4,for=6s,peers=worker,until=timeout`, `pause\(node=3,for=6s\)`, `kill\(node=0\+1`, `kill\(node=[01][,)]`)
	unused := regexp.MustCompile(`\(\w+=((web|0|1),\S*(peers|to)=(worker|mail)|(db|2),\S*(peers|to)=mail)`)
	if found := unused.FindString(c.text()); found != "" {
		t.Errorf("a fault hits an unused link: %s", found)
	}
	onDisk := regexp.MustCompile(`disk|power_cut|corrupt_file`)
	for _, f := range c.faults() {
		if onDisk.MatchString(f.Brief()) && !strings.Contains(f.Brief(), "silent") && !slices.Equal(f.Aim(roles.Size(), 0).Among, []int{2}) {
			t.Errorf("%v may hit a node without data", f)
		}
	}
	if share := c.share("file=table"); share > 0.35 { // they are nine tenths of the targets
		t.Errorf("%.2f of the faults hit the files of the database", share)
	}
}

func TestSilentCyclesGetAMinuteAndEndTheirCluster(t *testing.T) {
	roles := applicationRoles()
	c := application().run(t, thorough(t, 1, roles.Size(), roles), 60)
	silent := 0
	for _, cluster := range c.clusters {
		for i, s := range cluster {
			isSilent := strings.Contains(s.Text, "silent=true")
			if isSilent {
				silent++
			}
			if (s.Allowance == time.Minute) != isSilent || isSilent && i < len(cluster)-1 {
				t.Errorf("cycle %d of %d is %s", i+1, len(cluster), s.Text)
			}
		}
	}
	c.want(t, `power_cut\(node=3,\S*silent=true`, `power_cut\(node=2,\S*silent=true`, `reset_connections\(node=2,\S*peers=web,silent=true`)
	if silent > len(c.schedules)/20 {
		t.Errorf("%d of %d cycles are silent", silent, len(c.schedules))
	}
}

func TestLeaderIsHitAsOftenAsFollowers(t *testing.T) {
	var hits, total float64
	for _, f := range store().run(t, thorough(t, 1, 3, nil), 80).faults() {
		if aim := f.Aim(3, 0); aim.Count == 1 {
			total++
			if slices.Contains(aim.Among, 0) {
				hits += 1 / float64(len(aim.Among))
			}
		}
	}
	if share := hits / total; share < 0.4 || share > 0.6 {
		t.Errorf("%.2f of %v faults hit the leader", share, total)
	}
}

func TestFaultsOfRolesAlsoMeetAHeavyLoad(t *testing.T) {
	store().run(t, thorough(t, 1, 3, nil), 60).want(t, `clock_skew\S+offset=-.*burst=500`, `stop\(.*burst=500`)
}

func TestQuietLinksAreHitAtTheSecondTry(t *testing.T) {
	roles := applicationRoles()
	for seed := range uint64(3) {
		c := application()
		c.hasQuietLinks = true
		c.run(t, thorough(t, seed, roles.Size(), roles), 20)
		for _, link := range c.usual.Links {
			for _, kind := range []string{"latency", "reset_connections", "drop_acks"} {
				name := "link from " + link.From + " to " + link.To + ": " + kind
				if !slices.ContainsFunc(c.tried, func(tried string) bool { return strings.HasPrefix(tried, name) }) {
					t.Errorf("seed %d: no effect on the %s", seed, name)
				}
			}
		}
	}
}
