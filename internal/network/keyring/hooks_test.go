//go:build integration

package keyring_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"chaosctl/internal/network/keyring"
)

func TestFileOfAVariableGainsTheAuthorityInOwnCodeToo(t *testing.T) {
	dir := t.TempDir()
	keys, err := keyring.New(keyring.InFolder(filepath.Join(dir, "with space")))
	if err != nil {
		t.Fatal(err)
	}
	own, err := keyring.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "own.pem"), own.Authority(), 0o600); err != nil {
		t.Fatal(err)
	}
	certificate, err := keys.Issue("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	const python = `import ssl, sys, urllib.request; urllib.request.urlopen(sys.argv[1], context=ssl.create_default_context(cafile="own.pem"))`
	const node = `https.get(process.argv[1], {ca: fs.readFileSync("own.pem"), agent: false}, r => r.resume())`
	for variable, args := range map[string][]string{"SSL_CERT_FILE": {"python3", "-c", python}, "NODE_EXTRA_CA_CERTS": {"node", "-e", node}} {
		for value, isTrusted := range map[string]bool{"own.pem": true, "": false} {
			cmd := exec.CommandContext(t.Context(), args[0], append(args[1:], server.URL)...)
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), variable+"="+value)
			if err := keys.Prepare(0, cmd); err != nil {
				t.Fatal(err)
			}
			if out, err := cmd.CombinedOutput(); (err == nil) != isTrusted {
				t.Errorf("%s with %s=%s: %v: %s", args[0], variable, value, err, out)
			}
		}
	}
}
