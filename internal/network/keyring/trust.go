package keyring

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	_ "embed" // for pythonHook
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/linux/userenv"
)

//go:embed sitecustomize.py
var pythonHook []byte

// Store makes a file that nodes can read, and returns its path. Files with one name have the same content.
type Store func(name string, content []byte) (path string, err error)

// Trust makes programs accept an authority through their environment, so that no store of the host changes.
type Trust struct {
	Authority []byte                            // in the PEM format
	Read      func(path string) ([]byte, error) // a file as the program sees it
	Store     Store
}

// The variables that name a file of authorities.
const (
	opensslVariable = "SSL_CERT_FILE" // also of Go, Ruby and .NET
	grpcVariable    = "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"
	nodeVariable    = "NODE_EXTRA_CA_CERTS"
)

func bundleVariables() []string {
	return []string{opensslVariable, grpcVariable, nodeVariable, "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "AWS_CA_BUNDLE"}
}

// Variables returns those to add to an environment. A file that it names already keeps its content, and gains the authority.
func (t Trust) Variables(env userenv.Environment) (added []string, err error) {
	set := func(name, before, after string, content []byte) {
		path, storeErr := t.Store(fmt.Sprintf("%.8x", sha256.Sum256(content)), content)
		added = append(added, name+"="+before+path+after)
		err = errors.Join(err, storeErr)
	}
	system := t.join(t.systemBundle())
	defaults := map[string][]byte{opensslVariable: system, grpcVariable: system, nodeVariable: t.Authority}
	// The others get no default. Python's requests would prefer it to the verify of a session, and the AWS SDK for Go would refuse
	// a custom HTTP client.
	for _, name := range bundleVariables() {
		if path := env.Get(name); path == "" && defaults[name] != nil {
			set(name, "", "", defaults[name])
		} else if own, readErr := t.Read(path); path != "" && readErr == nil { // otherwise the program may create the file itself
			set(name, "", "", t.join(own))
		}
	}
	if options := env.Get("JAVA_TOOL_OPTIONS"); !strings.Contains(options, "javax.net.ssl.trustStore") {
		bundle := system
		if own, readErr := t.Read(env.Get("JAVA_HOME") + "/lib/security/cacerts"); readErr == nil { // an image may have added to it
			bundle = slices.Concat(system, certificatesIn(own))
		}
		set("JAVA_TOOL_OPTIONS", "-Djavax.net.ssl.trustStore=", strings.TrimRight(" "+options, " "), javaKeyStore(bundle))
	}
	hook, hookErr := t.pythonArchive()
	set("PYTHONPATH", "", strings.TrimRight(":"+env.Get("PYTHONPATH"), ":"), hook)
	return added, errors.Join(err, hookErr)
}

func (t Trust) join(bundle []byte) []byte { return slices.Concat(bundle, []byte("\n"), t.Authority) }

// systemBundle returns the public authorities, which a program outside a sandbox may still need.
func (t Trust) systemBundle() []byte {
	for _, path := range []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"} {
		if text, err := t.Read(path); err == nil {
			return text
		}
	}
	return nil
}

// pythonArchive returns a file for PYTHONPATH. Unlike a folder, it fits into every Store.
func (t Trust) pythonArchive() ([]byte, error) {
	var archive bytes.Buffer
	writer := zip.NewWriter(&archive)
	file, err := writer.CreateHeader(&zip.FileHeader{Name: "sitecustomize.py"})
	if err != nil {
		return nil, err
	}
	_, err = file.Write(bytes.Replace(pythonHook, []byte("@AUTHORITY@"), t.Authority, 1))
	err = errors.Join(err, writer.Close())
	return archive.Bytes(), err
}

func encodePEM(certificate []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
}
