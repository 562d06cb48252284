package up

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/userenv"
	"chaosctl/internal/tools/up/api"
)

//go:embed python/*.py
var clients embed.FS

// writeClients fills a new folder with the modules for Python, and with a link to this program.
func writeClients(dir, executable string) error {
	bin := filepath.Join(dir, "bin")
	return errors.Join(os.MkdirAll(bin, 0o755), os.Symlink(executable, filepath.Join(bin, filepath.Base(executable))), os.CopyFS(dir, clients))
}

// environment adds the cluster to the user's variables. The folder is that of writeClients.
func environment(user userenv.Environment, c api.Cluster, url, dir string) []string {
	env := append(slices.Clone(user), api.URLVariable+"="+url)
	list := func(name, separator string, elements ...string) {
		env = append(env, name+"="+strings.Join(slices.DeleteFunc(elements, func(e string) bool { return e == "" }), separator))
	}
	list("PATH", ":", filepath.Join(dir, "bin"), user.Get("PATH"))
	list("PYTHONPATH", ":", user.Get("PYTHONPATH"), filepath.Join(dir, "python"))
	list("PYTEST_PLUGINS", ",", user.Get("PYTEST_PLUGINS"), "chaosctl_pytest")

	primary := c.Nodes[*cmp.Or(c.Primary, new(0))]
	env = append(env, addressVariables("CHAOS", primary, c.Nodes)...)
	direct := []string{"127.0.0.1"}
	for i, n := range c.Nodes {
		direct = append(direct, n.Host)
		if i == 0 || c.Nodes[i-1].Role != n.Role {
			name := regexp.MustCompile(`\W`).ReplaceAllString(strings.ToUpper(n.Role), "_")
			env = append(env, addressVariables("CHAOS_"+name, n, c.Nodes)...)
			direct = append(direct, n.Role)
		}
	}
	excepted := cmp.Or(user.Get("no_proxy"), user.Get("NO_PROXY"))
	if excepted != "*" && slices.ContainsFunc(user, regexp.MustCompile(`^(?i)(https?|all)_proxy=.`).MatchString) {
		list("no_proxy", ",", excepted, strings.Join(direct, ","))
		list("NO_PROXY", ",", excepted, strings.Join(direct, ","))
	}
	return env
}

// addressVariables describes a node, and all nodes of its role.
func addressVariables(prefix string, n api.Node, all []api.Node) []string {
	host := prefix + "_HOST=" + n.Host
	if n.Port == 0 {
		return []string{host}
	}
	peers := slices.DeleteFunc(slices.Clone(all), func(other api.Node) bool { return other.Role != n.Role })
	addresses := each.Map(peers, func(peer api.Node) string { return peer.Address })
	return []string{host, fmt.Sprint(prefix, "_PORT=", n.Port), prefix + "_ADDRESS=" + n.Address, prefix + "_NODES=" + strings.Join(addresses, ",")}
}
