package sandbox

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const resolverFile = "/etc/resolv.conf"

// resolveByDNS points all resolvers of the sandbox to a name server, and takes the nodes out of its /etc/hosts.
func resolveByDNS(server net.IP) (restore func() error, err error) {
	table, err := os.ReadFile(sandboxHostsFile)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	restoreResolver, err := cover(resolverFile, fmt.Sprintf("nameserver %v\n", server))
	if err != nil || table == nil {
		return restoreResolver, err
	}
	restoreHosts, err := cover(hostsFile, withoutNodes(string(table)))
	if err != nil {
		return nil, errors.Join(err, restoreResolver())
	}
	return func() error { return errors.Join(restoreHosts(), restoreResolver()) }, nil
}

func withoutNodes(table string) string {
	var kept strings.Builder
	for line := range strings.Lines(table) {
		ip, _, _ := strings.Cut(line, " ")
		if parsed := net.ParseIP(ip); !subnet(hubHost).Contains(parsed) || parsed.Equal(address(hubHost)) {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

// cover mounts a text over a file, in the sandbox only.
func cover(path, text string) (restore func() error, err error) {
	source := "/run/dns-" + filepath.Base(path)
	if err := errors.Join(writePublic(source, text), createLinkTarget(path)); err != nil {
		return nil, err
	}
	if err := unix.Mount(source, path, "", unix.MS_BIND, ""); err != nil {
		return nil, fmt.Errorf("mount a file on %s, which must exist: %w", path, err)
	}
	return func() error {
		if err := unix.Unmount(path, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
		return nil
	}, nil
}

// createLinkTarget creates the file to which a link into /run points. With systemd-resolved, /etc/resolv.conf is such a link, and
// the sandbox has a /run of its own.
func createLinkTarget(path string) error {
	target, linkErr := os.Readlink(path)
	if !filepath.IsAbs(target) {
		target = filepath.Join(filepath.Dir(path), target)
	}
	target = strings.TrimPrefix(filepath.Clean(target), "/var") // /var/run is /run
	if _, err := os.Stat(path); linkErr == nil && errors.Is(err, os.ErrNotExist) && strings.HasPrefix(target, "/run/") {
		return errors.Join(os.MkdirAll(filepath.Dir(target), 0o755), writePublic(target, ""))
	}
	return nil
}

// writePublic writes a file that everyone can read, whatever the umask is: servers may drop root.
func writePublic(path, text string) error {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return err
	}
	return os.Chmod(path, 0o644)
}
