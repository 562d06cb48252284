//go:build integration

package contract

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// newCertificate returns a self-signed certificate for 127.0.0.1.
func newCertificate(t *testing.T, name string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// writeCertificate writes a certificate and its key to PEM files and returns their paths.
func writeCertificate(t *testing.T, c tls.Certificate) (certPath, keyPath string) {
	t.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return writeTempFile(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf.Raw})),
		writeTempFile(t, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
}

func writeTempFile(t *testing.T, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestMTLSAllowlist checks that only clients with a listed certificate can connect, and that an empty allowlist is
// refused.
func TestMTLSAllowlist(t *testing.T) {
	t.Parallel()
	serverCert, listed, unlisted := newCertificate(t, "server"), newCertificate(t, "listed"), newCertificate(t, "unlisted")
	cert, key := writeCertificate(t, serverCert)
	allowlist := writeTempFile(t, fmt.Appendf(nil, "# box2 client certificate\n\nsha256:%x\n", sha256.Sum256(listed.Leaf.Raw)))
	n := newNode(t, "--tls-cert", cert, "--tls-key", key, "--mtls-allowlist", allowlist)
	n.start(t)

	roots := x509.NewCertPool()
	roots.AddCert(serverCert.Leaf)
	getHealth := func(version uint16, clientCerts ...tls.Certificate) error {
		transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
			RootCAs: roots, Certificates: clientCerts, MinVersion: version, MaxVersion: version,
		}}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("https://127.0.0.1:%d/api/v1/health", n.port), nil)
		if err != nil {
			return err
		}
		resp, err := (&http.Client{Transport: transport, Timeout: time.Minute}).Do(req)
		if err != nil {
			return err
		}
		if resp.StatusCode != http.StatusOK {
			t.Errorf("health over TLS: %d, want 200", resp.StatusCode)
		}
		return resp.Body.Close()
	}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		if err := getHealth(version, listed); err != nil {
			t.Errorf("%s with the listed certificate: %v", tls.VersionName(version), err)
		}
		for name, clientCerts := range map[string][]tls.Certificate{"an unlisted": {unlisted}, "no": nil} {
			if err := getHealth(version, clientCerts...); err == nil || !strings.Contains(err.Error(), "tls") {
				t.Errorf("%s with %s certificate: %v, want a TLS error", tls.VersionName(version), name, err)
			}
		}
	}
	if err := getHealth(tls.VersionTLS11, listed); err == nil {
		t.Error("the server accepts TLS 1.1")
	}

	empty := writeTempFile(t, []byte("# no fingerprint\n"))
	exitCode, stderr := newNode(t).run(t, "serve", "--port", "0", "--tls-cert", cert, "--tls-key", key, "--mtls-allowlist", empty)
	if exitCode != 1 || !strings.Contains(stderr, "mTLS allowlist at "+empty+" is empty") {
		t.Errorf("an empty allowlist: exit code %d, want 1\n%s", exitCode, stderr)
	}
}
