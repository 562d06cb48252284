package crashcommand

import "testing"

func TestRolesAndNames(t *testing.T) {
	s := scope{project: "/tmp/cache-job/app[1]", home: "/home/u", temp: "/tmp", allowed: []string{"/home/u/spool", "/tmp/cache-job/app[1]/x"}}
	s.ignored = append(s.patternsOf("*.log"), s.patternsOf("~/.config/noise")...)
	for _, c := range []struct {
		path, name string
		role       role
	}{
		{"/tmp/cache-job/app[1]/cache", "cache", judged},
		{"/tmp/cache-job/app[1]/x", "x", judged},
		{"/tmp/cache-job/app[1]/~/x", "./~/x", judged},
		{"/tmp/cache-job/app[1]/a.log", "a.log", scratch},
		{"/tmp/cache-job/.git/index", "/tmp/cache-job/.git/index", judged},
		{"/tmp/hsperfdata_u/7", "$TMPDIR/hsperfdata_u/7", scratch},
		{"/home/u/.gitconfig", "~/.gitconfig", judged},
		{"/home/u/.cargo/config.toml", "~/.cargo/config.toml", judged},
		{"/home/u/.config/noise/a", "~/.config/noise/a", scratch},
		{"/home/u/.cargo/.global-cache", "~/.cargo/.global-cache", untracked},
		{"/home/u/.cache/pip/x", "~/.cache/pip/x", untracked},
		{"/home/u/spool/x", "~/spool/x", untracked},
	} {
		if name, role := s.nameOf(c.path), s.roleOf(c.path); name != c.name || role != c.role || s.pathOf(name) != c.path {
			t.Errorf("%s: got %s with role %d, want %s with %d", c.path, name, role, c.name, c.role)
		}
	}
}
