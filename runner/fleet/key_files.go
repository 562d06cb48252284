package fleet

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"chaosctl/internal/input/textfile"
)

// fileOptions checks the files of an access. The options read them again for each connection, because they may be renewed.
func (a Access) fileOptions() (options []nats.Option, _ error) {
	var roots nats.RootCAsHandler
	var certificate nats.TLSCertHandler
	if a.CA != "" {
		roots = a.roots
	}
	if a.Cert != "" {
		certificate = a.certificate
	}
	if roots != nil || certificate != nil {
		option := nats.ClientTLSConfig(certificate, roots)
		if err := option(&nats.Options{}); err != nil {
			return nil, err
		}
		options = append(options, option)
	}
	if a.Creds == "" {
		return options, nil
	}
	option, err := a.credentials()
	return append(options, option), err
}

func readKeyFile(flag, path string) ([]byte, error) {
	text, err := textfile.Read(path, textfile.MaxKeyFile)
	if err != nil {
		return nil, fmt.Errorf("--%s: %w", flag, err)
	}
	return []byte(text), nil
}

func (a Access) roots() (*x509.CertPool, error) {
	text, err := readKeyFile("engine-ca", a.CA)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("--engine-ca: %s has no certificate in the format PEM", a.CA)
	}
	return pool, nil
}

func (a Access) certificate() (pair tls.Certificate, _ error) {
	cert, err := readKeyFile("engine-cert", a.Cert)
	if err != nil {
		return pair, err
	}
	key, err := readKeyFile("engine-key", a.Key)
	if err != nil {
		return pair, err
	}
	if pair, err = tls.X509KeyPair(cert, key); err != nil {
		return pair, fmt.Errorf("--engine-cert and --engine-key: %w", err)
	}
	return pair, nil
}

// credentials reads a file with a JWT and its seed, or with the seed of an NKey alone.
func (a Access) credentials() (nats.Option, error) {
	user, jwt, err := a.user()
	if err != nil {
		return nil, err
	}
	sign := func(nonce []byte) ([]byte, error) {
		user, _, err := a.user()
		if err != nil {
			return nil, err
		}
		return user.Sign(nonce)
	}
	if jwt != "" {
		return nats.UserJWT(func() (string, error) {
			_, jwt, err := a.user()
			return jwt, err
		}, sign), nil
	}
	public, err := user.PublicKey()
	return nats.Nkey(public, sign), err
}

// user returns the key of the credentials, and their JWT if they have one.
func (a Access) user() (key nkeys.KeyPair, jwt string, _ error) {
	text, err := readKeyFile("engine-creds", a.Creds)
	if err != nil {
		return nil, "", err
	}
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSpace(line) // nkeys takes spaces and a CR for parts of the seed
	}
	text = []byte(strings.Join(lines, "\n") + "\n")
	if key, err = nkeys.ParseDecoratedUserNKey(text); err == nil && strings.Contains(string(text), "BEGIN NATS USER JWT") {
		jwt, err = nkeys.ParseDecoratedJWT(text)
	}
	if err != nil {
		return nil, "", fmt.Errorf("--engine-creds: %s is neither a credentials file of NATS nor the seed of a user's NKey", a.Creds)
	}
	return key, jwt, nil
}
