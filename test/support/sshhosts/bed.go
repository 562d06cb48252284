// Package sshhosts makes hosts for tests. Each has its own network, processes, /run and /var/lib, and its own sshd. A bridge joins them
// and a client host, so that no traffic leaves them, and this machine stays as it is. It needs root.
package sshhosts

import (
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/crypto/ssh"

	"chaosctl/test/support/needs"
)

// Every host accepts the key of the bed and Password for root and for these users.
const (
	Sudoer         = "sudoer"  // may use sudo without a password
	PasswordSudoer = "asked"   // must give sudo the password
	Plain          = "plain"   // may not use sudo
	Foreign        = "foreign" // for whom uname names another architecture

	Password = "correct-horse-battery"
)

// Bed is a set of hosts that ends with its test.
type Bed struct {
	Hosts  []*Host // named a, b, c and so on
	Client *Host   // reaches them, and has this machine's files and processes

	Config     string // an ssh_config with the names of the hosts, Key and KnownHosts
	Key        string
	KnownHosts string
	Private    string // a folder that the hosts do not see

	t   testing.TB
	dir string
}

// Host is one machine of a bed.
type Host struct {
	Name, Address string

	bed        *Bed
	pid        int // of its first process
	namespaces []string
}

// New returns running hosts. Their addresses are in a range for benchmarks (RFC 2544).
func New(t testing.TB, hosts int) *Bed {
	t.Helper()
	needs.Root(t)
	b := &Bed{t: t}
	var err error
	b.dir, err = os.MkdirTemp("", "sshhosts")
	b.check(err)
	t.Cleanup(func() { _ = os.RemoveAll(b.dir) })
	b.Private = b.path("private")
	b.Config, b.Key, b.KnownHosts = b.path("private/ssh_config"), b.path("private/key"), b.path("private/known_hosts")
	b.check(os.Chmod(b.dir, 0o755))
	b.write("authorized_keys", b.newKey("private/key"), 0o644)
	b.writeSystemFiles()
	b.Client = &Host{Name: "client", Address: "198.19.0.254", bed: b, namespaces: []string{"--net"}}
	b.Client.boot(syscall.CLONE_NEWNET, "exec sleep infinity")
	b.Client.Run("ip link set lo up && ip link add hub type bridge && ip addr add " + b.Client.Address + "/24 dev hub && ip link set hub up")
	var config, known strings.Builder
	for i := range hosts {
		h := &Host{Name: string(rune('a' + i)), Address: fmt.Sprint("198.19.0.", i+1), bed: b, namespaces: []string{"--net", "--mount", "--uts", "--pid"}}
		fmt.Fprintf(&config, "Host %s\n  HostName %s\n", h.Name, h.Address)
		fmt.Fprint(&known, h.Address, " ", b.newKey(h.Name+".key"))
		h.boot(syscall.CLONE_NEWNET|syscall.CLONE_NEWNS|syscall.CLONE_NEWUTS|syscall.CLONE_NEWPID, bootScript, b.dir, h.Name)
		b.Client.Run(fmt.Sprintf(`ip link add %[1]s type veth peer name eth0 netns %[2]d && ip link set dev %[1]s master hub up &&
			nsenter --target %[2]d --net sh -c 'ip link set lo up && ip addr add %[3]s/24 dev eth0 && ip link set eth0 up'`, "to-"+h.Name, h.pid, h.Address))
		b.Hosts = append(b.Hosts, h)
	}
	fmt.Fprintf(&config, "Host *\n  User root\n  IdentityFile %s\n  UserKnownHostsFile %s\n", b.Key, b.KnownHosts)
	b.write("private/ssh_config", config.String(), 0o600)
	b.write("private/known_hosts", known.String(), 0o600)
	for _, h := range b.Hosts {
		b.awaitSSH(h)
	}
	return b
}

// bootScript is the first process of a host. The shell reaps orphans while it waits.
const bootScript = `set -e; mount --make-rprivate /; mount -t proc proc /proc; echo "$2" >/proc/sys/kernel/hostname
for dir in /run /var/lib "$1/private"; do mount -t tmpfs -o mode=755 tmpfs "$dir"; done
for file in passwd shadow sudoers hosts; do mount --bind "$1/$file" "/etc/$file"; done
mkdir /run/sshd; /usr/sbin/sshd -D -e -f "$1/sshd_config" -h "$1/$2.key" & sleep infinity & wait`

func (b *Bed) writeSystemFiles() {
	// The hash is that of Password.
	const hash = "$6$testhosts$8uE2pzqD8R/OJNxt30.pbkIgfMQJlIIRjxFAo3TBv7GyVjx1bM8e8aDSCKlWW5xVu2P1eGxpZ23paZubQhuHh/"
	system, err := os.ReadFile("/etc/passwd")
	b.check(err)
	_, passwd, _ := strings.Cut(string(system), "\n") // without root, who gets a home without login scripts
	shadow := ""
	for i, name := range []string{"root", Sudoer, PasswordSudoer, Plain, Foreign} {
		id := min(i, 1) * (61000 + i)
		passwd = fmt.Sprintf("%s:x:%d:%d::/run:/bin/sh\n", name, id, id) + passwd
		shadow += name + ":" + hash + ":19000::::::\n"
	}
	b.write("passwd", passwd, 0o644)
	b.write("shadow", shadow, 0o600)
	b.write("sudoers", Sudoer+" ALL=(ALL) NOPASSWD: ALL\n"+PasswordSudoer+" ALL=(ALL) ALL\n", 0o440)
	b.write("hosts", "127.0.0.1 localhost a b c d e f g h i\n", 0o644)
	b.write("foreign/uname", "#!/bin/sh\nif [ \"$1\" = -m ]; then echo s390x; else echo Linux; fi\n", 0o755)
	b.write("sshd_config", fmt.Sprintf("AuthorizedKeysFile %s\nStrictModes no\nPermitRootLogin yes\nUsePAM no\nPidFile none\nMaxStartups 100\n"+
		"Match User %s\n  SetEnv PATH=%s:/usr/bin:/bin\n", b.path("authorized_keys"), Foreign, b.path("foreign")), 0o644)
}

func (b *Bed) path(name string) string { return filepath.Join(b.dir, name) }

func (b *Bed) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("make test hosts, which needs root, iproute2 and openssh-server: %v", err)
	}
}

func (b *Bed) write(name, text string, mode os.FileMode) {
	b.check(os.MkdirAll(filepath.Dir(b.path(name)), 0o755))
	b.check(os.WriteFile(b.path(name), []byte(text), mode))
}

// newKey writes a private key, and returns the line of its public one.
func (b *Bed) newKey(name string) string {
	public, private, err := ed25519.GenerateKey(nil)
	b.check(err)
	block, err := ssh.MarshalPrivateKey(private, "")
	b.check(err)
	b.write(name, string(pem.EncodeToMemory(block)), 0o600)
	key, err := ssh.NewPublicKey(public)
	b.check(err)
	return string(ssh.MarshalAuthorizedKey(key))
}

// boot starts the first process of the host on a thread that lasts as long, so that the host also ends with a killed test.
func (h *Host) boot(namespaces uintptr, script string, args ...string) {
	b := h.bed
	log, err := os.Create(b.path(h.Name + ".log"))
	b.check(err)
	defer log.Close()
	cmd := exec.Command("/bin/sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Stderr, cmd.SysProcAttr = log, &syscall.SysProcAttr{Cloneflags: namespaces, Pdeathsig: syscall.SIGKILL, Setsid: true}
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		if result <- err; err == nil {
			result <- cmd.Wait()
		}
	}()
	b.check(<-result)
	h.pid = cmd.Process.Pid
	b.t.Cleanup(func() {
		_, _ = cmd.Process.Kill(), <-result // it ends by the signal
	})
}

func (b *Bed) awaitSSH(h *Host) {
	Await(b.t, time.Minute, func() error {
		ctx, cancel := context.WithTimeout(b.t.Context(), 100*time.Millisecond)
		defer cancel()
		conn, err := b.Client.Dial(ctx, "tcp", h.Address+":22")
		if err != nil {
			log, _ := os.ReadFile(b.path(h.Name + ".log"))
			return fmt.Errorf("sshd of %s: %w: %s", h.Name, err, log)
		}
		return conn.Close()
	})
}

// Await fails the test unless a check succeeds in time.
func Await(t testing.TB, limit time.Duration, check func() error) {
	t.Helper()
	for deadline := time.Now().Add(limit); ; <-time.After(5 * time.Millisecond) {
		isLast := time.Now().After(deadline)
		if err := check(); err == nil {
			return
		} else if isLast {
			t.Fatalf("after %v: %v", limit, err)
		}
	}
}

// Names returns the names of the hosts, as --hosts takes them.
func (b *Bed) Names() string {
	var names []string
	for _, h := range b.Hosts {
		names = append(names, h.Name)
	}
	return strings.Join(names, ",")
}

// Command returns a command that runs on the host. On the client, its process is that of the program.
func (h *Host) Command(program string, args ...string) *exec.Cmd {
	return exec.Command("nsenter", append(append([]string{"--target", fmt.Sprint(h.pid)}, h.namespaces...), append([]string{"--", program}, args...)...)...)
}

// Run runs a shell script on the host and returns its output. It fails the test if the script fails.
func (h *Host) Run(script string) string {
	h.bed.t.Helper()
	output, err := h.Command("sh", "-c", `PATH=$PATH:/usr/sbin:/sbin; `+script).CombinedOutput()
	if err != nil {
		h.bed.t.Fatalf("on %s: %s: %v: %s", h.Name, script, err, output)
	}
	return strings.TrimSpace(string(output))
}

// Dial connects to an IP address from the network of the host.
func (h *Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = h.Do(func() error {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Do runs a function on a thread in the network of the host. Sockets that it opens stay there.
func (h *Host) Do(do func() error) error {
	there, err := netns.GetFromPid(h.pid)
	if err != nil {
		return err
	}
	defer there.Close() //nolint:errcheck // nothing is written
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlock it, so that the thread ends in that network
		if err := netns.Set(there); err != nil {
			result <- err
			return
		}
		result <- do()
	}()
	return <-result
}

// PIDs returns the living processes of the host whose command line matches an extended regular expression, as the host numbers them.
func (h *Host) PIDs(pattern string) []string {
	output, _ := h.Command("pgrep", "--full", pattern).Output() // it fails if there is none
	return strings.Fields(string(output))
}

// CheckClean returns an error if the host has a rule, a stopped process, or a process or a session of chaosctl.
func (h *Host) CheckClean() error {
	left := h.Run(`iptables-save 2>/dev/null | grep -i -e '^-A' -e chaosctl; ls /var/lib/chaosctl-host/sessions 2>/dev/null
		ps -eo stat=,cmd= | grep -v -e ' grep ' -e ' sh -c PATH' | grep -e '^T' -e 'chaosctl-host'; true`)
	if left != "" {
		return fmt.Errorf("host %s has: %s", h.Name, left)
	}
	return nil
}

// HasSession reports whether the host has a journal, which is removed after all else is healed. Unlike CheckClean, it takes no time.
func (h *Host) HasSession() bool {
	sessions, _ := os.ReadDir(fmt.Sprintf("/proc/%d/root/var/lib/chaosctl-host/sessions", h.pid))
	return len(sessions) > 0
}

// Disconnect drops all packets between the host and the client, until the returned function is called.
func (h *Host) Disconnect() (reconnect func()) {
	client := h.bed.Client
	rules := fmt.Sprintf("iptables -%%[1]s INPUT -s %[1]s -j DROP && iptables -%%[1]s OUTPUT -d %[1]s -j DROP", h.Address)
	client.Run(fmt.Sprintf(rules, "I"))
	return func() { client.Run(fmt.Sprintf(rules, "D")) }
}
