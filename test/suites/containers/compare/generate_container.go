package main

import (
	"cmp"
	"fmt"
	"strings"

	"chaosctl/test/suites/containers/plan"
)

func (g *generator) drawProcess(s *service) {
	g.maybe(2, s, "user", "app", "1000", "1234", "1234:4321", "app:extra")
	g.maybe(6, s, "group_add", []string{"extra"}, []string{"77"})
	g.maybe(5, s, "working_dir", "/layer", "/new/folder")
	g.maybe(4, s, "environment", []string{"FROM_IMAGE=file", "EMPTY="}, []string{"FROM_IMAGE"}, mapping{"HOME": "/own"})
	g.maybe(4, s, "init", true)
	g.maybe(4, s, "tty", true)
	g.maybe(4, s, "stdin_open", true)
}

func (g *generator) drawLimits(s *service) {
	g.maybe(3, s, "cap_drop", []string{"ALL"}, []string{"NET_RAW", "CAP_CHOWN"}, []string{"dac_override"})
	g.maybe(3, s, "security_opt", []string{"no-new-privileges"}, []string{"no-new-privileges:true"}, []string{"no-new-privileges=false"})
	if s.keys["deploy"] == nil && g.oneIn(8) {
		s.keys["deploy"] = mapping{"resources": mapping{"limits": mapping{"memory": fmt.Sprint(plan.MemoryLimit), "pids": plan.PidsLimit}}}
		s.HasMemoryLimit = true
		s.HasPidsLimit = true
		return
	}
	s.HasMemoryLimit = g.maybe(5, s, "mem_limit", plan.MemoryLimit)
	s.HasPidsLimit = g.maybe(5, s, "pids_limit", plan.PidsLimit)
}

// drawMounts gives each named volume only one target that exists in the image. Otherwise the first container would decide its contents.
func (g *generator) drawMounts(s *service) {
	s.Folders = []string{"/layer", "/declared"}
	volumes := []string{}
	for _, choices := range [][]string{
		{"filled:/filled", "filled:/mnt/filled"},
		{"owned:/owned", "owned:/mnt/owned"},
		{"plain:/plain", "plain:/files/inner", "plain:/filled/inner"},
		{"./files:/files"},
		{"./files/sub:/sub", "./files/sub:/layer/sub"},
		{"./missing:/missing"},
		{"/anonymous"},
	} {
		if !g.oneIn(3) {
			continue
		}
		volume := pick(g, choices...)
		_, target, hasSource := strings.Cut(volume, ":")
		s.Folders = append(s.Folders, cmp.Or(target, volume))
		if hasSource && g.oneIn(4) {
			volume += ":ro"
		}
		volumes = append(volumes, volume)
	}
	if g.oneIn(6) {
		volumes = append(volumes, "./files/given:/etc/given:ro")
		s.Files = append(s.Files, "/etc/given")
	}
	s.keys["volumes"] = volumes
	// After a restart, the mode of a tmpfs is a known difference, which must not decide the writes.
	if s.FailedStarts == 0 && g.maybe(6, s, "tmpfs", "/fast", "/fast:mode=770,uid=1000") {
		s.Folders = append(s.Folders, "/fast")
	}
	g.maybe(7, s, "read_only", true)
}

func (g *generator) drawInjectedFiles(s *service) {
	if g.maybe(4, s, "extra_hosts", []string{"extra=127.0.0.5"}, mapping{"extra": "192.0.2.7"}) { // looked up, never contacted
		s.ExtraHosts = []string{"extra"}
	}
	if s.keys["read_only"] != nil { // Compose cannot copy a config into such a container
		return
	}
	config := mapping{"source": "inline", "target": "/inline", "mode": 0o440}
	if s.keys["user"] == nil { // otherwise Docker 20.10 gives the file to that user, or fails
		config["uid"] = "1000"
		config["gid"] = "1002"
	}
	if g.maybe(3, s, "configs", []any{"inline"}, []any{config}) {
		s.Files = append(s.Files, "/inline")
	}
}

func (g *generator) drawNames(s *service) {
	s.container = g.name + "-" + s.Name + "-1"
	if g.oneIn(4) {
		s.container = g.name + "_own_" + s.Name
		s.keys["container_name"] = s.container
	}
	names := []string{s.Name, s.container}
	if g.maybe(3, s, "hostname", "host-"+s.Name) {
		names = append(names, "host-"+s.Name)
	}
	if g.maybe(4, s, "networks", mapping{"default": mapping{"aliases": []string{"alias-" + s.Name}}}) {
		names = append(names, "alias-"+s.Name)
	}
	for _, name := range names {
		s.Names = append(s.Names, name, name+"."+g.network)
	}
	if !s.IsJob {
		g.maybe(2, s, "expose", []string{plan.Port})
	}
}
