package keyring

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	_ "embed" // for the hooks
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/linux/userenv"
)

//go:embed sitecustomize.py
var pythonHook []byte

//go:embed node_hook.cjs
var nodeHook []byte

// Store makes a file that nodes can read, and returns its path. Files with one name have the same content.
type Store func(name string, content []byte) (path string, err error)

// Trust makes programs accept an authority through their environment, so that no store of the host changes.
type Trust struct {
	Authority []byte                            // in the PEM format
	Resolve   func(path string) (string, error) // turns a path of the program into one of this process
	Store     Store
}

// The variables that name a file of authorities.
const (
	opensslVariable = "SSL_CERT_FILE" // also of Go, Ruby and .NET
	grpcVariable    = "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"
	nodeVariable    = "NODE_EXTRA_CA_CERTS"
	curlVariable    = "CURL_CA_BUNDLE"
)

// folderVariable names folders of authorities.
const folderVariable = "SSL_CERT_DIR"

func bundleVariables() []string {
	return []string{opensslVariable, grpcVariable, nodeVariable, curlVariable, "REQUESTS_CA_BUNDLE", "AWS_CA_BUNDLE"}
}

// Variables returns those to add to an environment. A file that it names already keeps its content, and gains the authority.
func (t Trust) Variables(env userenv.Environment) (added []string, err error) {
	set := func(name, before, after string, content []byte) {
		path, storeErr := t.Store(fmt.Sprintf("%.8x", sha256.Sum256(content)), content)
		added = append(added, name+"="+before+path+after)
		err = errors.Join(err, storeErr)
	}
	system := t.systemBundle()
	bundles := map[string][]byte{opensslVariable: system, grpcVariable: system, nodeVariable: nil}
	// The others get no default. Python's requests would prefer it to the verify of a session, and the AWS SDK for Go would refuse
	// a custom HTTP client.
	for _, name := range bundleVariables() {
		bundle, isKnown := bundles[name]
		if path := env.Get(name); path != "" {
			own, readErr := t.read(path)
			bundle = own
			isKnown = readErr == nil // otherwise the program may create the file itself
		}
		if !isKnown {
			continue
		}
		if name == opensslVariable && hidesFileFromCurl(env) {
			bundle = t.withFolders(bundle, env.Get(folderVariable))
			added = append(added, folderVariable+"=")
		}
		set(name, "", "", t.join(bundle))
	}
	if options := env.Get("JAVA_TOOL_OPTIONS"); !strings.Contains(options, "javax.net.ssl.trustStore") {
		bundle := t.join(system)
		if own, readErr := t.read(env.Get("JAVA_HOME") + "/lib/security/cacerts"); readErr == nil { // an image may have added to it
			bundle = slices.Concat(bundle, certificatesIn(own))
		}
		set("JAVA_TOOL_OPTIONS", "-Djavax.net.ssl.trustStore=", strings.TrimRight(" "+options, " "), javaKeyStore(bundle))
	}
	if env.Get(nodeVariable) != "" {
		set("NODE_OPTIONS", `--require "`, strings.TrimRight(`" `+env.Get("NODE_OPTIONS"), " "), t.fillIn(nodeHook))
	}
	hook, hookErr := t.pythonArchive()
	set("PYTHONPATH", "", strings.TrimRight(":"+env.Get("PYTHONPATH"), ":"), hook)
	return added, errors.Join(err, hookErr)
}

func (t Trust) join(bundle []byte) []byte { return slices.Concat(bundle, []byte("\n"), t.Authority) }

func (t Trust) fillIn(hook []byte) []byte {
	return bytes.Replace(hook, []byte("@AUTHORITY@"), t.Authority, 1)
}

func (t Trust) read(path string) ([]byte, error) {
	path, err := t.Resolve(path)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// hidesFileFromCurl reports whether curl would ignore SSL_CERT_FILE, as it does if it has SSL_CERT_DIR.
func hidesFileFromCurl(env userenv.Environment) bool {
	return env.Get(folderVariable) != "" && env.Get(curlVariable) == ""
}

// withFolders adds the certificates of a list of folders to a bundle. It adds each once, because OpenSSL loads them slowly, and
// nothing else, because a folder may have private keys.
func (t Trust) withFolders(bundle []byte, folders string) []byte {
	bundle = slices.Concat(bundle, []byte("\n"))
	seen := map[string]bool{}
	newCertificates := func(text []byte) (found []byte) {
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if strings.HasSuffix(block.Type, "CERTIFICATE") && !seen[string(block.Bytes)] {
				seen[string(block.Bytes)] = true
				found = append(found, pem.EncodeToMemory(block)...)
			}
		}
		return found
	}
	newCertificates(bundle)
	for _, folder := range filepath.SplitList(folders) {
		path, err := t.Resolve(folder)
		if err != nil {
			continue
		}
		entries, _ := os.ReadDir(path) // OpenSSL also skips what it cannot read
		for _, entry := range entries {
			if entry.Type().IsRegular() || entry.Type() == os.ModeSymlink {
				text, _ := t.read(filepath.Join(folder, entry.Name()))
				bundle = append(bundle, newCertificates(text)...)
			}
		}
	}
	return bundle
}

// systemBundle returns the public authorities, which a program outside a sandbox may still need.
func (t Trust) systemBundle() []byte {
	for _, path := range []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"} {
		if text, err := t.read(path); err == nil {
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
	_, err = file.Write(t.fillIn(pythonHook))
	err = errors.Join(err, writer.Close())
	return archive.Bytes(), err
}

func encodePEM(certificate []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
}
