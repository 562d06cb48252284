// Package access checks the API key, certificate or user of a client, and reloads keys and certificates when their files change.
package access

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"time"
)

// pollInterval is the time between two checks for changed files.
const pollInterval = time.Second

// Credentials holds the keys and certificates in use.
type Credentials struct {
	Keys APIKeys

	config     Config
	logger     *slog.Logger
	peerCAs    *x509.CertPool                  // nil for the system's
	serverTLS  atomic.Pointer[tls.Config]      // nil for plain HTTP
	clientCert atomic.Pointer[tls.Certificate] // nil for none
	secrets    atomic.Pointer[[]string]        // of the cluster; may be empty
	files      map[string]os.FileInfo          // as of the last call of filesChanged
}

// Load reads all files of a configuration.
func Load(config Config, logger *slog.Logger) (*Credentials, error) {
	c := &Credentials{config: config, logger: logger, files: map[string]os.FileInfo{}}
	var err error
	if c.peerCAs, err = config.loadPeerCAs(); err != nil {
		return nil, err
	}
	if err := c.reload(); err != nil {
		return nil, err
	}
	for _, path := range []string{config.APIKeyFile, config.ClusterSecretFile, config.TLSKey, config.ClientKey} {
		if info := c.files[path]; info != nil && info.Mode().Perm()&0o077 != 0 {
			logger.Warn(fmt.Sprintf("%s holds a secret but other users can read it (mode %#o)", path, info.Mode().Perm()))
		}
	}
	return c, nil
}

// reload keeps the current credentials if any file is invalid.
func (c *Credentials) reload() error {
	c.filesChanged() // before reading, so that a change in between is noticed next time
	serverTLS, err := c.config.loadServerTLS()
	if err != nil {
		return err
	}
	clientCert, err := c.config.loadClientCert()
	if err != nil {
		return err
	}
	keys, err := c.config.loadAPIKeys()
	if err != nil {
		return err
	}
	secrets, err := c.config.loadClusterSecrets()
	if err != nil {
		return err
	}
	c.secrets.Store(&secrets)
	c.serverTLS.Store(serverTLS)
	c.clientCert.Store(clientCert)
	c.Keys.Replace(keys)
	return nil
}

// filesChanged reports whether any file changed since the last call.
func (c *Credentials) filesChanged() bool {
	changed := false
	for _, path := range c.config.reloadableFiles() {
		info, _ := os.Stat(path) // nil if the file is missing
		changed = changed || !sameVersion(c.files[path], info)
		c.files[path] = info
	}
	return changed
}

func sameVersion(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// Watch reloads the credentials when a file changes and at each signal, until ctx ends.
func (c *Credentials) Watch(ctx context.Context, signals <-chan os.Signal) {
	if !c.config.HasReloadableFiles() {
		return
	}
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
			if !c.filesChanged() {
				continue
			}
		case <-signals:
		}
		if err := c.reload(); err != nil {
			c.logger.Warn("reloading keys and certificates failed; the previous ones stay in use", "error", err)
			continue
		}
		c.logger.Info("reloaded keys and certificates")
	}
}

// ServerTLS returns the TLS configuration of a listener, nil for plain HTTP. New connections use the latest
// certificate.
func (c *Credentials) ServerTLS() *tls.Config {
	current := c.serverTLS.Load()
	if current == nil {
		return nil
	}
	return &tls.Config{
		MinVersion:         current.MinVersion,
		NextProtos:         current.NextProtos,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.serverTLS.Load(), nil },
	}
}

// VerifyClient returns an error if the client certificate of an open connection is no longer on the allowlist.
func (c *Credentials) VerifyClient(state *tls.ConnectionState) error {
	config := c.serverTLS.Load()
	if state == nil || config == nil || config.VerifyConnection == nil {
		return nil
	}
	return config.VerifyConnection(*state)
}

// PeerTLS returns the TLS configuration for connections to peers.
func (c *Credentials) PeerTLS() *tls.Config {
	config := &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: c.peerCAs,
		InsecureSkipVerify: c.config.SkipPeerVerify, //nolint:gosec // the user asked for it by a flag that names the risk
	}
	if c.clientCert.Load() != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.clientCert.Load(), nil }
	}
	return config
}

// ClusterSecrets returns the secrets that peers share. The node uses the first, and accepts all.
func (c *Credentials) ClusterSecrets() []string { return *c.secrets.Load() }
