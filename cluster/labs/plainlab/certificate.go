package plainlab

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"slices"
	"time"

	"chaosctl/internal/network/keyring"
)

// certificate is the credential by which a lab and its nodes with a system.Binding.TLS know each other. Its file is in memory, so it
// ends with this process, and only the processes of this user and root can open it.
type certificate struct {
	path   string
	client *tls.Config
}

func newCertificate(endpoints []endpoint, store keyring.Store) (*certificate, error) {
	text, err := generatePEM(endpoints)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	path, err := store("certificate", text)
	client := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, ServerName: localhost().String(), MinVersion: tls.VersionTLS12}
	return &certificate{path, client}, err
}

// generatePEM returns a certificate for servers and clients, its authority, and its key. Erlang refuses a peer that has signed itself.
func generatePEM(endpoints []endpoint) ([]byte, error) {
	authorityKey, authorityErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err := errors.Join(authorityErr, err); err != nil {
		return nil, err
	}
	// No skew of a clock leaves this period. Years from 1950 to 2049 would be stored with two digits, which Erlang reads differently.
	begin := time.Date(1949, 1, 1, 0, 0, 0, 0, time.UTC)
	end := time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	authority := &x509.Certificate{
		Subject: pkix.Name{CommonName: "chaosctl lab"}, NotBefore: begin, NotAfter: end,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	leaf := &x509.Certificate{
		Subject: pkix.Name{CommonName: "chaosctl node"}, NotBefore: begin, NotAfter: end,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	leaf.IPAddresses = append(leaf.IPAddresses, localhost().AsSlice())
	for _, e := range endpoints {
		leaf.IPAddresses = append(leaf.IPAddresses, e.host().AsSlice())
	}
	leafDER, leafErr := x509.CreateCertificate(rand.Reader, leaf, authority, key.Public(), authorityKey)
	authorityDER, authorityErr := x509.CreateCertificate(rand.Reader, authority, authority, authorityKey.Public(), authorityKey)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)
	block := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	text := slices.Concat(block("CERTIFICATE", leafDER), block("CERTIFICATE", authorityDER), block("PRIVATE KEY", keyDER))
	return text, errors.Join(leafErr, authorityErr, keyErr)
}
