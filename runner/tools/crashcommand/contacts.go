package crashcommand

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"chaosctl/cluster/hook/confine"
	"chaosctl/reports"
)

// Allow lets each run use a server or a path of the host.
func (s *Settings) Allow(target string) error {
	path := Resolve(target)
	info, err := os.Stat(path)
	switch {
	case confine.IsAddress(target):
		s.AllowedServers = append(s.AllowedServers, target)
	case err == nil && info.Mode().Type() == os.ModeSocket:
		s.AllowedServers = append(s.AllowedServers, path)
	case confine.Contains(s.Source, path):
		return fmt.Errorf("%s is in the folder that chaosctl tests, which never changes; for a server, write HOST:PORT", path)
	default:
		s.Allowed = append(s.Allowed, path)
	}
	return nil
}

func (r *Report) addContacts(x *execution) {
	r.Stopped = withFew(r.Stopped, x.Violations)
	r.Signals = withFew(r.Signals, x.Signals)
	r.Refused = withFew(r.Refused, x.Refused)
	r.Servers = withFew(r.Servers, x.Servers)
}

// addRun notes the contacts of a run or a check of a point. A command may ask a server only to recover, and must not fail for that.
func (s *sweep) addRun(p *Point, x *execution) {
	s.report.addContacts(x)
	p.stopped = append(p.stopped, x.Violations...)
	p.refused = withNew(p.refused, s.newRefusals(x.Refused)...)
}

func (s *sweep) newRefusals(refused []string) []string {
	return slices.DeleteFunc(slices.Clone(refused), func(server string) bool { return slices.Contains(s.tolerated, server) })
}

func refusedReason(servers []string) string {
	return "chaosctl refused a connection to " + someOf(servers)
}

// noteConnections takes the environment of the command.
func (r *Report) noteConnections(env []string) {
	if len(r.Servers) > 0 {
		r.note("the command has reached the allowed server at %s; what each run changes there stays, and is not judged", someOf(r.Servers))
	}
	if len(r.Refused) == 0 {
		return
	}
	r.note("the command can reach no server of yours, so chaosctl refused its connections to %s", someOf(r.Refused))
	advice := "to test with a new database in its place, describe that as a role for --system"
	if r.System != "" {
		advice = "to replace a server, add a role to the description of --system, and give its address to the command under up.env"
	}
	if i := slices.IndexFunc(r.Refused, func(server string) bool { return allowFlag(server) != "" }); i >= 0 {
		advice += "; to let each run really reach it, add " + allowFlag(r.Refused[i])
	}
	r.note("%s", advice)
	for _, entry := range env {
		if name, value, _ := strings.Cut(entry, "="); isProxyVariable(name) && slices.ContainsFunc(r.Refused, isProxy(value)) {
			r.note("$%s sends the command to a proxy, and allowing that allows every server behind it", name)
			break
		}
	}
}

// allowFlag returns "" for the description of an address that has no name.
func allowFlag(server string) string {
	switch {
	case confine.IsAddress(server), strings.HasPrefix(server, "/"):
		return "--allow " + reports.ShellQuote(server)
	case strings.Contains(server, " "):
		return ""
	}
	return "--allow " + reports.ShellQuote(server) + ":PORT"
}

func isProxyVariable(name string) bool {
	return slices.Contains([]string{"http_proxy", "https_proxy", "all_proxy"}, strings.ToLower(name))
}

// isProxy goes by the name or else the port, because the command may have resolved the name by itself.
func isProxy(setting string) func(server string) bool {
	if !strings.Contains(setting, "://") {
		setting = "http://" + setting
	}
	proxy, err := url.Parse(setting)
	return func(server string) bool {
		_, port, _ := net.SplitHostPort(server) // a name has none
		return err == nil && (server == proxy.Hostname() || port != "" && port == proxy.Port())
	}
}
