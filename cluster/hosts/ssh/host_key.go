package ssh

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"chaosctl/internal/input/textfile"
)

// hostKeyError reports a key that is not trusted.
type hostKeyError struct{ error }

const changedKeyRemedy = "find out why before you replace it"

func unknownKeyError(key string, files []string) error {
	return fmt.Errorf("%s is unknown: verify it, and add it to %s, for example by logging in with ssh once", key, append(files, "known_hosts")[0])
}

// knownKeys checks the key of one host. StrictHostKeyChecking does not turn that off, because the host gets programs and passwords.
type knownKeys struct {
	name       string // with the port
	files      []string
	sources    map[string]source // by the names that verify reports
	verify     ssh.HostKeyCallback
	isVerified atomic.Bool
}

// source is a file of known keys.
type source struct{ path, text string }

func (c *config) knownKeys() (*knownKeys, error) {
	k := &knownKeys{name: net.JoinHostPort(strings.ToLower(c.hostName()), c.port())}
	if alias := c.get("hostkeyalias"); alias != "" {
		k.name = net.JoinHostPort(alias, "22")
	}
	k.files = c.files("userknownhostsfile", "~/.ssh/known_hosts", "~/.ssh/known_hosts2")
	if err := k.load(slices.Concat(k.files, c.files("globalknownhostsfile", "/etc/ssh/ssh_known_hosts"))); err != nil {
		return nil, fmt.Errorf("read the known host keys: %w", err)
	}
	return k, nil
}

// load reads the files that exist. The package knownhosts takes only paths, so it gets decoded copies in memory.
func (k *knownKeys) load(files []string) error {
	var copies []string
	var decoded memoryFiles
	defer decoded.close()
	k.sources = map[string]source{}
	for _, file := range files {
		text, err := textfile.Read(file, maxConfigSize)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		path, err := decoded.add(file, text)
		if err != nil {
			return err
		}
		copies, k.sources[path] = append(copies, path), source{file, text}
	}
	var err error
	if k.verify, err = knownhosts.New(copies...); err != nil {
		return errors.New(decoded.restoreNames(err.Error()))
	}
	return nil
}

func (k *knownKeys) lookUp(key ssh.PublicKey) error {
	anywhere := &net.TCPAddr{IP: net.IPv4zero} // the name counts, not the address
	err := k.verify(k.name, anywhere, key)
	if unknown, ok := errors.AsType[*knownhosts.KeyError](err); ok && len(unknown.Want) == 0 { // as ssh does, try the name without its port
		host, _, _ := net.SplitHostPort(k.name)
		return k.verify(net.JoinHostPort(host, "22"), anywhere, key)
	}
	return err
}

// algorithms puts the types of known keys first. Otherwise a host with several keys may show one that is not listed.
func (k *knownKeys) algorithms() []string {
	var known []string
	nobody, _ := ssh.NewPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize)) // the size is right
	if mismatch, ok := errors.AsType[*knownhosts.KeyError](k.lookUp(nobody)); ok {
		for _, want := range mismatch.Want {
			switch {
			case k.isAuthority(want):
				return nil // the default prefers certificates
			case want.Key.Type() == ssh.KeyAlgoRSA:
				known = append(known, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
			default:
				known = append(known, want.Key.Type())
			}
		}
	}
	return append(known, ssh.SupportedAlgorithms().HostKeys...)
}

func (k *knownKeys) isAuthority(key knownhosts.KnownKey) bool {
	lines := strings.Split(k.sources[key.Filename].text, "\n")
	return key.Line <= len(lines) && strings.HasPrefix(strings.TrimSpace(lines[key.Line-1]), "@cert-authority")
}

func (k *knownKeys) check(_ string, _ net.Addr, key ssh.PublicKey) error {
	err := k.lookUp(key)
	if err == nil {
		k.isVerified.Store(true)
		return nil
	}
	shown := fmt.Sprintf("the host key of %s (%s)", knownhosts.Normalize(k.name), ssh.FingerprintSHA256(key))
	switch mismatch, ok := errors.AsType[*knownhosts.KeyError](err); {
	case !ok:
		err = fmt.Errorf("%s is not accepted: %w", shown, err)
	case len(mismatch.Want) > 0:
		err = fmt.Errorf("%s differs from the one in %s:%d: %s", shown, k.sources[mismatch.Want[0].Filename].path, mismatch.Want[0].Line, changedKeyRemedy)
	default:
		err = unknownKeyError(shown, k.files)
	}
	return hostKeyError{err}
}
