package ssh

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"chaosctl/internal/input/textfile"
)

// login offers the credentials of the user to one host.
type login struct {
	config   *config
	password string
	agent    net.Conn // nil if there is none

	offered       []string // for the message after a refusal
	unusable      []string
	hostTakesKeys bool
	sentPassword  bool
}

func (c *config) newLogin() *login {
	return &login{config: c, password: c.env.Secret(PasswordVariable)}
}

func (l *login) close() {
	if l.agent != nil {
		_ = l.agent.Close()
	}
}

func (l *login) methods() (methods []ssh.AuthMethod) {
	if l.config.allows("publickey") {
		signers := l.signers()
		methods = append(methods, ssh.PublicKeysCallback(func() ([]ssh.Signer, error) {
			l.hostTakesKeys = true
			return signers, nil
		}))
	}
	if l.password != "" && l.config.allows("password") {
		methods = append(methods, ssh.PasswordCallback(func() (string, error) {
			l.sentPassword = true
			return l.password, nil
		}))
	}
	if l.password != "" && l.config.allows("keyboard-interactive") {
		methods = append(methods, ssh.KeyboardInteractive(l.answer))
	}
	return methods
}

func (l *login) answer(_, _ string, questions []string, _ []bool) ([]string, error) {
	if len(questions) != 1 {
		return make([]string, len(questions)), nil
	}
	l.sentPassword = true
	return []string{l.password}, nil
}

// signers returns the configured keys first, because a host ends the login after a few wrong ones.
func (l *login) signers() []ssh.Signer {
	inAgent := l.agentSigners()
	var signers []ssh.Signer
	for _, file := range l.config.files("identityfile", "~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa") {
		signer, err := l.readKey(file, inAgent)
		switch {
		case err == nil:
			signers, l.offered = slices.Concat(signers, l.certified(signer, file), []ssh.Signer{signer}), append(l.offered, file)
		case !errors.Is(err, os.ErrNotExist) || l.config.get("identityfile") != "":
			l.unusable = append(l.unusable, err.Error())
		}
	}
	if strings.EqualFold(l.config.get("identitiesonly"), "yes") || len(inAgent) == 0 {
		return signers
	}
	l.offered = append(l.offered, "the keys of ssh-agent")
	for _, signer := range inAgent {
		if findKey(signers, signer.PublicKey()) == nil {
			signers = append(signers, signer)
		}
	}
	return signers
}

func (l *login) agentSigners() []ssh.Signer {
	socket := l.config.expandPath(l.config.getOr("identityagent", "SSH_AUTH_SOCK"))
	if socket == "SSH_AUTH_SOCK" || strings.HasPrefix(socket, "$") {
		socket = l.config.env.Get(strings.TrimPrefix(socket, "$"))
	}
	if socket == "" || socket == "none" {
		return nil
	}
	var signers []ssh.Signer
	var err error
	if l.agent, err = net.Dial("unix", socket); err == nil { //nolint:noctx // it is local
		signers, err = agent.NewClient(l.agent).Signers()
	}
	if err != nil {
		l.unusable = append(l.unusable, "ssh-agent: "+err.Error())
	}
	return signers
}

// readKey also accepts a public or encrypted key whose private part the agent has.
func (l *login) readKey(file string, inAgent []ssh.Signer) (ssh.Signer, error) {
	text, err := readKeyFile(file)
	if err != nil {
		return nil, err
	}
	signer, err := ssh.ParsePrivateKey(text)
	if err == nil {
		return signer, nil
	}
	public, _, _, _, _ := ssh.ParseAuthorizedKey(text) //nolint:dogsled // nil unless it is a public key
	encrypted, isEncrypted := errors.AsType[*ssh.PassphraseMissingError](err)
	if isEncrypted {
		public = encrypted.PublicKey
	}
	if signer := findKey(inAgent, public); signer != nil {
		return signer, nil
	}
	switch {
	case bytes.HasPrefix(text, []byte("PuTTY-User-Key-File-")):
		return nil, fmt.Errorf("%s is a key of PuTTY: convert it with puttygen -O private-openssh", file)
	case !isEncrypted:
		return nil, fmt.Errorf("%s is no private key", file)
	}
	if signer, err = ssh.ParsePrivateKeyWithPassphrase(text, []byte(l.config.env.Secret(passphraseVariable))); err != nil {
		return nil, fmt.Errorf("%s has a passphrase: load it with ssh-add, or set %s", file, passphraseVariable)
	}
	return signer, nil
}

func readKeyFile(file string) ([]byte, error) {
	text, err := textfile.Read(file, textfile.MaxKeyFile)
	return []byte(text), err
}

func findKey(signers []ssh.Signer, key ssh.PublicKey) ssh.Signer {
	for _, signer := range signers {
		if key != nil && bytes.Equal(signer.PublicKey().Marshal(), key.Marshal()) {
			return signer
		}
	}
	return nil
}

// certified returns the key with each of its certificates.
func (l *login) certified(key ssh.Signer, keyFile string) []ssh.Signer {
	var signers []ssh.Signer
	for _, file := range append(l.config.files("certificatefile"), keyFile+"-cert.pub") {
		text, _ := readKeyFile(file)                       // most keys have none
		public, _, _, _, _ := ssh.ParseAuthorizedKey(text) //nolint:dogsled // nil if it is invalid
		if certificate, ok := public.(*ssh.Certificate); ok {
			if signer, err := ssh.NewCertSigner(certificate, key); err == nil {
				signers = append(signers, signer)
			}
		}
	}
	return signers
}

// refusal says what the host has refused, and what could not be tried.
func (l *login) refusal() string {
	var offered, unusable []string
	if l.hostTakesKeys {
		offered, unusable = l.offered, l.unusable
	}
	if l.sentPassword {
		offered = append(offered, "the password in "+PasswordVariable)
	}
	text := "there is no key or password that the host takes: use ssh-add, IdentityFile, --ssh-key or " + PasswordVariable
	if len(offered) > 0 {
		text = "authentication failed with " + strings.Join(offered, " and ")
	}
	return strings.Join(append([]string{text}, unusable...), "; ")
}
