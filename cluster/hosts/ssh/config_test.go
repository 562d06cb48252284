//go:build integration

package ssh

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"chaosctl/test/support/sshhosts"
)

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestConfig(t *testing.T) {
	home := t.TempDir()
	write(t, home+"/.ssh/conf.d/db", "Host db?\r\n\tHostName=%h.example\r\n  port = 2200 # comment\r\n")
	file := write(t, home+"/config", `Include conf.d/*
Host db* !db9
  User ann
  IdentityFile "~/my keys/%r"
Match exec "true" host elsewhere
  User nobody
Match host *.example user ann
  ProxyJump gate
Match final all
  Port 22
Host *
  User bob
  IdentityFile /common
`)
	for destination, want := range map[string]string{
		"db1":              "ann@db1.example:2200 gate [HOME/my keys/ann /common]",
		"db9":              "bob@db9.example:2200  [/common HOME/my keys/bob]", // the final pass matches db9.example
		"cy@db1:7":         "cy@db1.example:7  [HOME/my keys/cy /common]",
		"other":            "bob@other:22  [/common]",
		"ssh://cy@[::1]:7": "cy@::1:7  [/common]",
	} {
		c, err := Options{Config: file, Home: home}.configure(destination)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%s@%s:%s %s %v", c.user(), c.hostName(), c.port(), c.get("proxyjump"), c.files("identityfile"))
		if got = strings.ReplaceAll(got, home, "HOME"); got != want {
			t.Errorf("%s is %q, want %q", destination, got, want)
		}
	}
}

func TestMistakesInConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config")
	for text, want := range map[string]string{
		"Include " + file:       "include each other",
		"\nUser \"ann":          "config:2: a quote is not closed",
		"Host *\n  ProxyJump a": "leads in a circle",
	} {
		if _, err := (Options{Config: write(t, file, text)}).dial(t.Context(), "a", nil, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestEncryptedKeysAndTheAgent(t *testing.T) {
	bed, dir := sshhosts.New(t, 1), t.TempDir()
	text, _ := os.ReadFile(bed.Key)
	key, err := ssh.ParseRawPrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := ssh.MarshalPrivateKeyWithPassphrase(*key.(*ed25519.PrivateKey), "", []byte("phrase"))
	keys := []string{write(t, dir+"/key", string(pem.EncodeToMemory(block)))}
	logIn := func(keys []string) error {
		o := Options{Config: os.DevNull, Home: dir, Keys: keys, KnownHosts: bed.KnownHosts, Dial: bed.Client.Dial}
		client, err := o.dial(t.Context(), "root@"+bed.Hosts[0].Address, nil, 0)
		if err == nil {
			_ = client.Close()
		}
		return err
	}
	t.Setenv("SSH_AUTH_SOCK", "")
	if err := logIn(keys); err == nil || !strings.Contains(err.Error(), "has a passphrase") {
		t.Errorf("without the passphrase: %v", err)
	}
	t.Setenv(passphraseVariable, "phrase")
	if err := logIn(keys); err != nil {
		t.Errorf("with the passphrase: %v", err)
	}
	listener, err := net.Listen("unix", dir+"/agent")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	keyring := agent.NewKeyring()
	_ = keyring.Add(agent.AddedKey{PrivateKey: key})
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_ = agent.ServeAgent(keyring, conn)
		}
	}()
	t.Setenv("SSH_AUTH_SOCK", dir+"/agent")
	if err := logIn(nil); err != nil {
		t.Errorf("with the agent: %v", err)
	}
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	_, private, _ := ed25519.GenerateKey(nil)
	signer, _ := ssh.NewSignerFromKey(private)
	block, _ := ssh.MarshalPrivateKey(private, "")
	crlf := func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }
	for name, save := range map[string]func(string) string{
		"BOM and CRLF": func(text string) string { return "\ufeff" + crlf(text) },
		"UTF-16": func(text string) string {
			return "\xff\xfe" + strings.Join(strings.Split(crlf(text), ""), "\x00") + "\x00"
		},
		"a comment": func(text string) string { return "# André\n" + strings.TrimSpace(text) },
	} {
		home := t.TempDir()
		write(t, home+"/.ssh/known_hosts", save("[db]:2200 "+string(ssh.MarshalAuthorizedKey(signer.PublicKey()))))
		write(t, home+"/.ssh/more", save("Port 02200\nConnectTimeout 1m30\n"))
		key := write(t, home+"/key", save(string(pem.EncodeToMemory(block))))
		c, err := Options{Config: write(t, home+"/config", save("Include more\n")), Home: home}.configure("db")
		if err != nil {
			t.Fatal(name, err)
		}
		if timeout, err := c.timeout(); timeout != 90*time.Second {
			t.Errorf("%s: the timeout is %v, %v", name, timeout, err)
		}
		if _, err := c.newLogin().readKey(key, nil); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		known, err := c.knownKeys()
		if err == nil {
			err = known.check("", nil, signer.PublicKey())
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestMistakesInKnownHostsNameTheFile(t *testing.T) {
	dir := t.TempDir()
	for file, want := range map[string]string{
		write(t, dir+"/short", "\ndb ssh-ed25519\n"): dir + "/short: no valid entries, line 2",
		write(t, dir+"/mixed", "# a\nd\x00b\x00"):    dir + "/mixed: line 2: the byte 0x00",
		write(t, dir+"/latin", "# Andr\xe9"):         dir + "/latin: line 1: the byte 0xE9",
		"/dev/zero":                                  "/dev/zero: the file has more than the limit of 16777216 bytes",
	} {
		if _, err := (Options{Config: os.DevNull, KnownHosts: file}).dial(t.Context(), "localhost", nil, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
