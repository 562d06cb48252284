// Package keyring has all that chaosctl needs to end TLS between nodes: a test authority, the trust of the nodes in it, the keys of their
// servers, and the evidence that a caller pins a certificate.
package keyring

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// Mode says whether chaosctl ends TLS on a link.
type Mode int

// The modes of a link.
const (
	Never  Mode = iota
	IfSafe      // unless the caller would notice
	Always
)

// Provider is a lab.Network whose nodes may trust a keyring.
type Provider interface{ Keyring() *Keyring }

// Keyring lasts as long as its lab. It is safe for concurrent use.
type Keyring struct {
	*authority
	store   Store
	holders procs.HolderFinder
	clients sync.Map // of Forward, by the ends of the opened connection

	mu     sync.Mutex // guards the fields below
	mode   func(from, to int) Mode
	places map[int][]string // by node: see Places
	pins   map[pin]bool
}

// New returns a keyring with a new authority. The store may be nil if Prepare is never called.
func New(store Store) (*Keyring, error) {
	a, err := newAuthority()
	if err != nil {
		return nil, fmt.Errorf("create a test authority: %w", err)
	}
	k := &Keyring{authority: a, store: store, places: map[int][]string{}, pins: map[pin]bool{}}
	k.Begin(func(int, int) Mode { return Never }, nil)
	return k, nil
}

// Begin takes the links of a new cluster, and the Places that are known before its start.
func (k *Keyring) Begin(mode func(from, to int) Mode, places map[int][]string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mode = mode
	clear(k.places)
	maps.Copy(k.places, places)
	clear(k.pins)
}

// Mode returns that of a link. The keyring may be nil.
func (k *Keyring) Mode(from, to int) Mode {
	if k == nil {
		return Never
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.mode(from, to)
}

// Places returns, by node, the folders and files from which KeyOf begins its search.
func (k *Keyring) Places() map[int][]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.places)
}

// Authority returns the certificate of the authority in the PEM format.
func (k *Keyring) Authority() []byte { return encodePEM(k.certificate.Raw) }

// Prepare makes a command of a node trust the authority, and notes the files that it names.
func (k *Keyring) Prepare(node int, cmd *exec.Cmd) error {
	env := cmd.Environ()
	paths := pathsIn(slices.Concat(cmd.Args, env)...)
	k.mu.Lock()
	for _, path := range paths {
		k.places[node] = each.AppendNew(slices.Clip(k.places[node]), path)
	}
	k.mu.Unlock()
	trust := Trust{Authority: k.Authority(), Store: k.store, Resolve: func(path string) (string, error) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(cmd.Dir, path)
		}
		return path, nil
	}}
	added, err := trust.Variables(env)
	if err != nil {
		return fmt.Errorf("make the command trust the test authority: %w", err)
	}
	cmd.Env = append(env, added...)
	return nil
}
