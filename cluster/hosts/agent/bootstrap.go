package agent

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/ssh"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/userenv"
)

// marker begins the lines that the scripts and the agent print before the first call. Login scripts may print others.
const marker = "@chaosctl "

// The scripts have one line and no single quote, so that every login shell passes them on. The first runs the second as root, which
// changes nothing before the caller agrees. Its arguments are the agent's path, its size, a temporary name, and "copy" or "keep".
const (
	loginScript = `echo; echo "` + marker + `host $(uname -s) $(uname -m) $SSH_CONNECTION"; read -r options || exit; ` +
		`[ "$(id -u)" = 0 ] && exec sh -c "$0" sh "$@"; exec sudo $options sh -c "$0" sh "$@"`
	rootScript = `echo "` + marker + `root"; read -r agreed || exit; umask 022; home=${1%/*/*/*}; mkdir -p "$home" || exit; ` +
		`[ -O "$home" ] || { echo "$home must belong to root" >&2; exit 1; }; [ "$4" = keep ] && [ -x "$1" ] && exec "$1" ` + agentProgram + `; ` +
		`mkdir -p "${1%/*}" && echo "` + marker + `send" && head -c "$2" >"$1.$3" && [ "$(wc -c <"$1.$3")" = "$2" ] && chmod 755 "$1.$3" && ` +
		`mv -f "$1.$3" "$1" && exec "$1" ` + agentProgram + `; rm -f "$1.$3"; rmdir "${1%/*}" 2>/dev/null; exit 1`
	sudoPrompt = "chaosctl-asks-for-the-password:"
)

// stallTimeout bounds the time without progress before an agent runs.
const stallTimeout = 30 * time.Second

var errDamagedCopy = errors.New("its copy of chaosctl differs")

// connect returns errors of one line that name the host. It calls agree before it changes the host.
func connect(ctx context.Context, host string, o Options, self filetree.File, agree func() error) (*Agent, error) {
	if _, err := ssh.ParseDestination(host); err != nil {
		return nil, err
	}
	env, err := userenv.Load()
	if err != nil {
		return nil, err
	}
	b := bootstrap{
		host: host, login: o.SSH, self: self, settings: o.settings(), agree: agree,
		sudoPassword: cmp.Or(env.Secret(sudoPasswordVariable), env.Secret(ssh.PasswordVariable)),
	}
	s, err := b.run(ctx, "keep")
	if err != nil && b.mayBeDamaged {
		s, err = b.run(ctx, "copy")
	}
	if err != nil {
		return nil, fmt.Errorf("host %s: %w", host, err)
	}
	return begin(ctx, host, s, b.settings)
}

// bootstrap starts an agent in an SSH session.
type bootstrap struct {
	host         string
	login        ssh.Options
	sudoPassword string
	self         filetree.File
	settings     settings
	agree        func() error

	stalled              *time.Timer
	isRoot, mayBeDamaged bool
}

func (b *bootstrap) progress() { b.stalled.Reset(stallTimeout) }

func (b *bootstrap) run(ctx context.Context, mode string) (stream, error) {
	sudo := &sudoDialog{stderr: cluster.NewTail(3), password: b.sudoPassword}
	path := programPath(b.settings.Dir, b.self.Hash, "chaosctl")
	line := fmt.Sprintf("sh -c '%s' '%s' %s %d %s %s", loginScript, rootScript, path, b.self.Size, rand.Text(), mode)
	session, err := ssh.Start(ctx, b.host, b.login, ssh.Command{Line: line, Stderr: sudo})
	if err != nil {
		return stream{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	b.stalled = time.AfterFunc(stallTimeout, func() { cancel(fmt.Errorf("the start of the agent has stalled for %v", stallTimeout)) })
	defer b.stalled.Stop()
	keep, lines := context.AfterFunc(ctx, session.Close), bufio.NewReader(session.Stdout)
	sudo.answerOn(session.Stdin)
	if err = b.converse(lines, session.Stdin, sudo.options()); errors.Is(err, io.EOF) {
		err = b.explainEnd(session, sudo)
	}
	if !keep() {
		err, b.mayBeDamaged = context.Cause(ctx), false
	}
	if err != nil {
		session.Close()
		return stream{}, err
	}
	return stream{in: session.Stdin, out: lines, release: session.Close}, nil
}

// explainEnd returns why the scripts have ended without an agent.
func (b *bootstrap) explainEnd(session *ssh.Session, sudo *sudoDialog) error {
	words := cmp.Or(session.Wait(), io.EOF).Error()
	words = cmp.Or(strings.TrimSpace(strings.Join(sudo.stderr.Lines(), " ")), words)
	switch {
	case b.isRoot:
		return fmt.Errorf("cannot start the agent in %s: %s; choose another folder with --host-dir", b.settings.Dir, words)
	case sudo.prompts > 1:
		return fmt.Errorf("sudo refuses the password of %s: correct %s", session.User, sudoPasswordVariable)
	case !b.settings.Control.Server.IsValid():
		return fmt.Errorf("cannot run sh: %s", words)
	}
	return fmt.Errorf("%s cannot become root (%s): log in as root, allow sudo without a password, or set %s", session.User, words, sudoPasswordVariable)
}

// converse answers the scripts until the agent is ready.
func (b *bootstrap) converse(lines *bufio.Reader, in io.Writer, sudoOptions string) error {
	for {
		line, err := lines.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		rest, isOurs := strings.CutPrefix(string(line), marker)
		words := strings.Fields(rest)
		if !isOurs || len(words) == 0 {
			continue
		}
		b.progress()
		switch words[0] {
		case "host":
			if err := b.readHost(words[1:]); err != nil {
				return err
			}
			_, _ = fmt.Fprintln(in, sudoOptions) // if a write fails, the next read does too
		case "root":
			b.stalled.Stop() // other hosts may take longer
			if err := b.agree(); err != nil {
				return err
			}
			b.progress()
			b.isRoot, b.mayBeDamaged = true, true
			_, _ = fmt.Fprintln(in)
		case "send":
			b.mayBeDamaged = false
			if err := b.send(in); err != nil {
				return err
			}
		case "ready":
			if words[len(words)-1] != b.self.Hash {
				return errDamagedCopy
			}
			return nil
		}
	}
}

// readHost reads the system, the machine, and the four words of SSH_CONNECTION.
func (b *bootstrap) readHost(words []string) error {
	words = append(words, make([]string, 6)...)
	goNames := map[string]string{"x86_64": "amd64", "aarch64": "arm64", "i686": "386", "armv7l": "arm", "loongarch64": "loong64"}
	if platform := strings.ToLower(words[0]) + "/" + cmp.Or(goNames[words[1]], words[1]); platform != "linux/"+runtime.GOARCH {
		return fmt.Errorf("its architecture is %.40q, but this chaosctl is built for linux/%s: run it from a machine like the hosts",
			words[0]+" "+words[1], runtime.GOARCH)
	}
	b.settings.Control = firewall.Control{Client: addrPort(words[2], words[3]), Server: addrPort(words[4], words[5])}
	return nil
}

// addrPort returns the zero value for invalid texts.
func addrPort(address, port string) netip.AddrPort {
	if strings.Contains(address, ":") {
		address = "[" + address + "]"
	}
	parsed, _ := netip.ParseAddrPort(address + ":" + port)
	return netip.AddrPortFrom(parsed.Addr().Unmap(), parsed.Port())
}

func (b *bootstrap) send(in io.Writer) error {
	self, err := os.Open(b.self.Path)
	if err != nil {
		return err
	}
	defer self.Close()
	for err == nil { // until the end of the file, or of a script that then says why
		_, err = io.CopyN(in, self, filetree.BatchSize)
		b.progress()
	}
	return nil
}

// sudoDialog is the stderr of the scripts. It gives sudo the password only if sudo asks, and only once.
type sudoDialog struct {
	password string
	stderr   *cluster.Tail

	mu      sync.Mutex     // guards the fields below while the session runs
	in      io.WriteCloser // nil during the login
	prompts int
}

func (d *sudoDialog) answerOn(in io.WriteCloser) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.in = in
}

func (d *sudoDialog) options() string {
	if d.password == "" {
		return "-n"
	}
	return "-S -p " + sudoPrompt
}

func (d *sudoDialog) Write(p []byte) (int, error) {
	_, _ = d.stderr.Write(bytes.ReplaceAll(p, []byte(sudoPrompt), nil)) // never fails
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.in != nil && bytes.Contains(p, []byte(sudoPrompt)) {
		if d.prompts++; d.prompts == 1 {
			_, _ = fmt.Fprintln(d.in, d.password) // the session reports errors
		} else {
			_ = d.in.Close()
		}
	}
	return len(p), nil
}
