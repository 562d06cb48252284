package describe

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"

	"chaosctl/describe/internal/expand"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
)

// tlsSettings turn requests into HTTPS. Their texts are templates, and paths begin at the folder of the definition.
type tlsSettings struct {
	CAFile     string `yaml:"ca_file"`     // by default, the authorities of the host
	CertFile   string `yaml:"cert_file"`   // of the client
	KeyFile    string `yaml:"key_file"`    // of that certificate
	ServerName string `yaml:"server_name"` // in the certificate of a node; by default its host name
}

func (s *tlsSettings) texts() map[string]string {
	return map[string]string{"ca_file": s.CAFile, "cert_file": s.CertFile, "key_file": s.KeyFile, "server_name": s.ServerName}
}

// tlsFiles finds the certificates of a description.
type tlsFiles struct {
	settings tlsSettings
	folder   string
	topology *topology
}

// config reads the files for each new connection, because init may write them.
func (f tlsFiles) config(v expand.Variables) (*tls.Config, error) {
	s := f.settings
	name := v.Name
	if n := f.topology.attached(v.Node); n != nil && !n.isForwarded {
		name = v.Host
	}
	name, err := expand.Text(cmp.Or(s.ServerName, name), v)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{ServerName: name, MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		text, err := f.readPEM(s.CAFile, v)
		if config.RootCAs = x509.NewCertPool(); err == nil && !config.RootCAs.AppendCertsFromPEM(text) {
			err = fmt.Errorf("%s has no certificate in the PEM format", s.CAFile)
		}
		if err != nil {
			return nil, fmt.Errorf("tls.ca_file: %w", err)
		}
	}
	if s.CertFile != "" {
		cert, certErr := f.readPEM(s.CertFile, v)
		key, keyErr := f.readPEM(s.KeyFile, v)
		pair, err := tls.X509KeyPair(cert, key)
		if err = cmp.Or(errors.Join(certErr, keyErr), err); err != nil {
			return nil, fmt.Errorf("tls.cert_file and tls.key_file: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func (f tlsFiles) readPEM(template string, v expand.Variables) ([]byte, error) {
	path, err := expand.Text(template, v)
	if err == nil {
		path, err = userpath.Expand(path)
	}
	if err != nil {
		return nil, err
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(f.folder, path)
	}
	text, err := textfile.Read(path, MaxFileSize)
	return []byte(text), err
}
