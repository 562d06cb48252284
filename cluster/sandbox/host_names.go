package sandbox

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	hostsFile        = "/etc/hosts"
	sandboxHostsFile = "/run/hosts"
)

func hostName(node int) string { return fmt.Sprintf("node%d", node) }

// mountHostsFile covers /etc/hosts in the sandbox's mounts, because every resolver reads that file. A host without the file has
// nothing to mount on, so its nodes have only addresses.
func mountHostsFile() error {
	original, err := os.ReadFile(hostsFile)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	ownName, nameErr := os.Hostname()
	if err := errors.Join(err, nameErr); err != nil {
		return err
	}
	if err := writePublic(sandboxHostsFile, hostsTable(string(original), ownName)); err != nil {
		return err
	}
	return unix.Mount(sandboxHostsFile, hostsFile, "", unix.MS_BIND, "")
}

// hostsTable lists the loopback addresses, all possible nodes, and the name of the clients. Of the host's table it keeps the
// other names of loopback addresses: a sandbox reaches nothing else.
func hostsTable(original, clientName string) string {
	var table strings.Builder
	listed := map[string]bool{}
	add := func(ip string, names ...string) {
		fmt.Fprintln(&table, ip, strings.Join(names, " "))
		for _, name := range names {
			listed[strings.ToLower(name)] = true
		}
	}
	isListed := func(name string) bool { return listed[strings.ToLower(name)] }
	add("127.0.0.1", "localhost")
	add("::1", "localhost", "ip6-localhost", "ip6-loopback")
	for node := range maxNodes {
		add(address(node+1).String(), hostName(node))
	}
	for line := range strings.Lines(original) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) < 2 {
			continue
		}
		ip, err := netip.ParseAddr(fields[0])
		if names := slices.DeleteFunc(fields[1:], isListed); err == nil && ip.IsLoopback() && len(names) > 0 {
			add(ip.String(), names...)
		}
	}
	if !isListed(clientName) {
		add(address(hubHost).String(), clientName)
	}
	return table.String()
}

// correctHostVariable replaces an inherited HOSTNAME. Containers set it, and start scripts prefer it to the kernel's name.
func correctHostVariable(cmd *exec.Cmd, node int) {
	inherited, isSet := os.LookupEnv("HOSTNAME")
	if !isSet {
		return
	}
	env := cmd.Environ()
	if i := slices.Index(env, "HOSTNAME="+inherited); i >= 0 {
		env[i] = "HOSTNAME=" + hostName(node)
		cmd.Env = env
	}
}
