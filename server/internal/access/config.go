package access

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Config names the keys and certificates of a server. Certificates and their keys are PEM files.
type Config struct {
	// Clients send one of the APIKeys in X-API-Key. The server sends the first to peers with ai-memory 0.6.0.
	// Without keys and MTLSAllowlist, only the user of the server and root have access.
	APIKeys    []string
	APIKeyFile string // replaces APIKeys; one key per line

	TLSCert, TLSKey string // of the server; empty for plain HTTP
	MTLSAllowlist   string // file with fingerprints of the client certificates that may connect; empty allows all

	ClientCert, ClientKey string // sent to peers; empty for none
	// Nodes that share a secret accept each other as peers. The file has one secret per line: the node uses the first, and
	// accepts all.
	ClusterSecret     string
	ClusterSecretFile string // replaces ClusterSecret

	PeerCA         string // authority of the peers' certificates; empty for the system's authorities
	SkipPeerVerify bool   // accept any certificate from peers
}

// Validate checks the configuration without reading its files.
func (c Config) Validate() error {
	var errs []error
	if slices.ContainsFunc(c.APIKeys, func(key string) bool { return !isValidKey(key) }) {
		errs = append(errs, errors.New("an API key must be printable ASCII without blanks, and not empty"))
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		errs = append(errs, errors.New("tls-cert and tls-key must be given together"))
	}
	if c.MTLSAllowlist != "" && !c.UsesTLS() {
		errs = append(errs, errors.New("mtls-allowlist needs tls-cert and tls-key"))
	}
	if (c.ClientCert == "") != (c.ClientKey == "") {
		errs = append(errs, errors.New("quorum-client-cert and quorum-client-key must be given together"))
	}
	if c.ClusterSecret != "" && !isValidSecret(c.ClusterSecret) {
		errs = append(errs, errInvalidSecret)
	}
	return errors.Join(errs...)
}

// UsesTLS reports whether the server speaks HTTPS.
func (c Config) UsesTLS() bool { return c.TLSCert != "" }

// HasReloadableFiles reports whether Credentials.Watch has files to reload.
func (c Config) HasReloadableFiles() bool { return len(c.reloadableFiles()) > 0 }

func (c Config) reloadableFiles() []string {
	files := []string{c.APIKeyFile, c.ClusterSecretFile, c.TLSCert, c.TLSKey, c.MTLSAllowlist, c.ClientCert, c.ClientKey}
	return slices.DeleteFunc(files, func(path string) bool { return path == "" })
}

func (c Config) loadAPIKeys() ([]string, error) {
	if c.APIKeyFile == "" {
		return c.APIKeys, nil
	}
	return loadLines(c.APIKeyFile, "API key", isValidKey, errors.New("a key must be printable ASCII without blanks"))
}

func (c Config) loadClusterSecrets() ([]string, error) {
	switch {
	case c.ClusterSecretFile != "":
		return loadLines(c.ClusterSecretFile, "cluster secret", isValidSecret, errInvalidSecret)
	case c.ClusterSecret != "":
		return []string{c.ClusterSecret}, nil
	}
	return nil, nil
}

// loadLines reads a file with one value per line. Comments start with #.
func loadLines(path, kind string, isValid func(string) bool, invalid error) ([]string, error) {
	text, err := readText(path)
	if err != nil {
		return nil, fmt.Errorf("failed to read the %ss: %w", kind, err)
	}
	var values []string
	number := 0
	for line := range strings.Lines(text) {
		number++
		value := strings.TrimSpace(line)
		switch {
		case value == "" || strings.HasPrefix(value, "#"):
		case !isValid(value):
			return nil, fmt.Errorf("%s, line %d: %w", path, number, invalid)
		default:
			values = append(values, value)
		}
	}
	if len(values) == 0 {
		return nil, fmt.Errorf("%s holds no %s", path, kind)
	}
	return values, nil
}

const minSecretLength = 16

var errInvalidSecret = fmt.Errorf("a cluster secret must have at least %d printable ASCII characters and no blanks", minSecretLength)

func isValidSecret(secret string) bool { return len(secret) >= minSecretLength && isValidKey(secret) }

// isValidKey reports whether a key can be sent in an HTTP header.
func isValidKey(key string) bool {
	return key != "" && !strings.ContainsFunc(key, func(c rune) bool { return c <= ' ' || c > '~' })
}

func (c Config) loadServerTLS() (*tls.Config, error) {
	if !c.UsesTLS() {
		return nil, nil
	}
	cert, err := loadCertificate("TLS certificate", c.TLSCert, c.TLSKey)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{cert},
		MinVersion:   tls.VersionTLS12,
		NextProtos:   []string{"h2", "http/1.1"},
	}
	if c.MTLSAllowlist == "" {
		return config, nil
	}
	allowed, err := loadAllowlist(c.MTLSAllowlist)
	if err != nil {
		return nil, err
	}
	config.ClientAuth = tls.RequireAnyClientCert
	config.VerifyConnection = allowed.verify // also called for resumed sessions, unlike VerifyPeerCertificate
	return config, nil
}

func (c Config) loadPeerCAs() (*x509.CertPool, error) {
	if c.PeerCA == "" {
		return nil, nil
	}
	text, err := readText(c.PeerCA)
	if err != nil {
		return nil, fmt.Errorf("failed to read the peer CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(text)) {
		return nil, fmt.Errorf("%s holds no PEM certificate", c.PeerCA)
	}
	return pool, nil
}

func (c Config) loadClientCert() (*tls.Certificate, error) {
	if c.ClientCert == "" {
		return nil, nil
	}
	cert, err := loadCertificate("quorum client certificate", c.ClientCert, c.ClientKey)
	if err != nil {
		return nil, err
	}
	return &cert, nil
}

func loadCertificate(kind, certFile, keyFile string) (tls.Certificate, error) {
	certText, certErr := readText(certFile)
	keyText, keyErr := readText(keyFile)
	cert, err := tls.X509KeyPair([]byte(certText), []byte(keyText))
	if err = cmp.Or(certErr, keyErr, err); err != nil {
		return cert, fmt.Errorf("failed to load the %s %s with the key %s: %w", kind, certFile, keyFile, err)
	}
	return cert, nil
}
