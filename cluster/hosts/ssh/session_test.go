//go:build integration

package ssh

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/sshhosts"
)

const (
	oddPassword     = ` -n 'a' "b" $(c) \n %h é# `
	oddPasswordHash = "$6$testhosts$HixpivqueYRnb8WlLvq79U1uyvl3wIpB1a69KD1ptGlNxPuMZbQwo5S/8NlGyNiw5OTnuVwooxaP68xQpD25o0"
)

// newBed returns a folder with keys. The program ssh runs in the network of the client. On port 2222, host a has a certificate and a
// banner. Both hosts take oddPassword.
func newBed(t *testing.T) (bed *sshhosts.Bed, dir string) {
	bed, dir = sshhosts.New(t, 2), t.TempDir()
	program, err := exec.LookPath("ssh")
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir+"/bin/ssh", "#!/bin/sh\nexec "+strings.Join(bed.Client.Command(program).Args, " ")+` "$@"`)
	bed.Client.Run(fmt.Sprintf(`set -e; cd %s; chmod +x bin/ssh; cp %s key; cp %s known; : >empty; echo Permission denied >banner
		for name in ca host; do ssh-keygen -q -t ed25519 -N '' -f $name; done; ssh-keygen -q -s ca -h -I a -n 198.19.0.1 host.pub
		ssh-keygen -y -f key >authorized; cp key encrypted; ssh-keygen -q -p -a 1 -N %s -f encrypted
		echo "@cert-authority * $(cat ca.pub)" >authority; cut -d' ' -f2- known >revoked; head -n 1 known >only_a
		{ echo 'old ssh-rsa AAAAB3Nza'; cat known; } >cut; echo "198.19.0.1 $(cat ca.pub)" >'other key'; sed 's/^/@revoked /' known >marked
		for name in key known; do { printf '\357\273\277'; sed 's/$/\r/' $name; } >"odd $name"; chmod 644 "odd $name"; done`,
		dir, bed.Key, bed.KnownHosts, shellQuote(oddPassword)))
	bed.Hosts[0].Run(fmt.Sprintf(`cd %s; echo 'root:%s:19000::::::' >/etc/shadow
		/usr/sbin/sshd -f /dev/null -p 2222 -h $PWD/host -c $PWD/host-cert.pub -oBanner=$PWD/banner -oAuthorizedKeysFile=$PWD/authorized \
		-oStrictModes=no -oPidFile=none`, dir, oddPasswordHash))
	sshhosts.Await(t, time.Minute, func() error { return bed.Hosts[0].Command("sh", "-c", "ss -ltn | grep :2222").Run() })
	t.Setenv("PATH", dir+"/bin:"+os.Getenv("PATH"))
	t.Setenv("SSH_AUTH_SOCK", "")
	t.Setenv("SHELL", "/usr/sbin/nologin")
	t.Setenv("KEYS", dir)
	t.Setenv("GATEWAY", "-F "+bed.Config+" b")
	return bed, dir
}

// logIn returns who and where a session is, or its error.
func logIn(ctx context.Context, host string, o Options) string {
	var stderr strings.Builder
	s, err := Start(ctx, host, o, Command{Line: `printf "%s " "$(id -un) on $(uname -n)"; test -t 0 || head -n 1`, Stderr: &stderr})
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	fmt.Fprintln(s.Stdin, "~.")
	out, _ := io.ReadAll(s.Stdout)
	if err := s.Wait(); err != nil || !strings.HasSuffix(string(out), " ~.\n") || strings.Contains(stderr.String(), "denied") {
		return fmt.Sprintf("no plain pipe: %v, %x, %q", err, out, &stderr)
	}
	return strings.TrimSuffix(string(out), " ~.\n")
}

func TestLogins(t *testing.T) {
	bed, dir := newBed(t)
	const (
		onA, refused = "root on a", "built-in SSH client does not support"
		jump         = "Host a\n ProxyJump b"
		interactive  = "RequestTTY force\nRemoteCommand tmux\nControlMaster auto\nControlPersist 1m\nControlPath DIR/trace\nSessionType none\n" +
			"PermitLocalCommand yes\nLocalCommand touch DIR/trace\nLocalForward DIR/trace 127.0.0.1:1\nRemoteForward 22 127.0.0.1:1\n" +
			"ExitOnForwardFailure yes\nStdinNull yes\nForkAfterAuthentication yes\nLogLevel QUIET\n"
		seesSecret = "env | grep -q '^CHAOSCTL_S.*_PASS'"
	)
	for name, test := range map[string]struct{ host, config, key, known, password, passphrase, want, builtin string }{
		"Match exec":           {config: "Match exec \"test -d $KEYS\"\n HostName 198.19.0.2", want: "root on b", builtin: refused},
		"Match exec, secrets":  {config: "Match exec \"" + seesSecret + "\"\n Port 1", password: "x", passphrase: "y", want: onA, builtin: refused},
		"revoked by a file":    {config: "RevokedHostKeys DIR/revoked", want: "is revoked by DIR/revoked", builtin: refused},
		"marked as revoked":    {known: "marked", want: "revoked"},
		"certificate, banner":  {host: "a:2222", known: "authority", want: onA, builtin: "host key"},
		"cut line":             {known: "cut", want: onA},
		"unknown key":          {config: "StrictHostKeyChecking no", known: "empty", want: "is unknown: verify it, and add it to DIR/empty"},
		"changed key":          {known: "other key", want: "differs from the one in DIR/other key:1"},
		"files from an editor": {config: "\ufeffPort 22\r", key: "odd key", known: "odd known", want: onA},
		"variable in a path":   {config: "IdentityFile ${KEYS}/key", key: "ca", want: onA},
		"interactive settings": {config: interactive + jump, want: onA},
		"two jumps":            {host: "b", config: "Host b\n ProxyJump root@198.19.0.2:22,a", want: "root on b"},
		"unknown jump host":    {config: "StrictHostKeyChecking no\n" + jump, known: "only_a", want: "jump host b: the host key"},
		"closed behind a jump": {host: "a:23", config: jump, want: "cannot connect to 198.19.0.1:23"},
		"circle of jumps":      {config: jump + "\nHost b\n ProxyJump a", want: "leads in a circle"},
		"proxy":                {config: "ProxyCommand sh -c \"" + seesSecret + " || exec ssh -W %h:%p ${GATEWAY:?}\"", password: "x", want: onA},
		"proxy that prompts":   {config: "ProxyCommand ssh -oPubkeyAuthentication=no -W %h:%p $GATEWAY", password: oddPassword, want: "Permission denied"},
		"silent proxy":         {config: "ProxyCommand sleep 600\nConnectTimeout 1", want: "no response within 1s"},
		"password":             {config: "BatchMode yes\n" + jump, key: "ca", password: oddPassword + "\r\n", want: onA},
		"wrong password":       {key: "ca", password: "x", want: "authentication failed with DIR/ca and the password in"},
		"forbidden password":   {config: "PreferredAuthentications publickey", key: "ca", password: oddPassword, want: "authentication failed"},
		"passphrase":           {key: "encrypted", passphrase: oddPassword, want: onA},
		"no passphrase":        {key: "encrypted", want: "DIR/encrypted has a passphrase"},
		"mistake":              {config: "Prot 22", want: "DIR/config: line 1", builtin: "DIR/config:1"},
		"option as a host":     {host: "-V", want: "invalid host"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(PasswordVariable, test.password)
			t.Setenv(passphraseVariable, test.passphrase)
			text := test.config + "\nHost a\n HostName 198.19.0.1\nHost b\n HostName 198.19.0.2\nHost *\n ConnectTimeout 60\n KexAlgorithms curve25519-sha256\n"
			installed := Options{
				Config: write(t, dir+"/config", strings.ReplaceAll(text, "DIR", dir)),
				Keys:   []string{dir + "/" + cmp.Or(test.key, "key")}, KnownHosts: dir + "/" + cmp.Or(test.known, "known"),
			}
			builtin := installed
			builtin.Dial = bed.Client.Dial
			for o, want := range map[*Options]string{&installed: test.want, &builtin: cmp.Or(test.builtin, test.want)} {
				got := strings.ReplaceAll(logIn(t.Context(), cmp.Or(test.host, "a"), *o), dir, "DIR")
				if !strings.Contains(got, want) || strings.ContainsAny(got, "\r\n") || exists(dir+"/trace") {
					t.Errorf("built in: %v: got %q, want %q and no trace", o == &builtin, got, want)
				}
			}
		})
	}
	t.Run("another HOME", func(t *testing.T) {
		bed.Client.Run("cd " + dir + " && mkdir .ssh && cp key .ssh/id_ed25519 && cp known .ssh/known_hosts")
		t.Setenv("HOME", dir)
		if got := logIn(t.Context(), "198.19.0.1", Options{Config: os.DevNull}); got != onA {
			t.Error(got)
		}
	})
	t.Run("another ssh", func(t *testing.T) {
		write(t, dir+"/bin/ssh", "#!/bin/sh\necho Dropbear >&2; exit 1")
		if got := logIn(t.Context(), "127.0.0.1", Options{Config: write(t, dir+"/config", "Match exec true")}); !strings.Contains(got, refused) {
			t.Error(got)
		}
	})
}
