package keyring_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/network/keyring"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCommandKeepsItsOwnSettings(t *testing.T) {
	dir := t.TempDir()
	store := filepath.Join(dir, "trust")
	keys, err := keyring.New(keyring.InFolder(store))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "own.pem"), []byte("own"), 0o600); err != nil {
		t.Fatal(err)
	}
	const ownStore = "-Djavax.net.ssl.trustStore=own.jks"
	cmd := &exec.Cmd{Dir: dir, Env: []string{"NODE_EXTRA_CA_CERTS=own.pem", "CURL_CA_BUNDLE=later.pem", "PYTHONPATH=lib", "JAVA_TOOL_OPTIONS=" + ownStore}}
	if err := keys.Prepare(0, cmd); err != nil {
		t.Fatal(err)
	}
	env := userenv.Environment(cmd.Environ())
	for name, want := range map[string]string{"CURL_CA_BUNDLE": "later.pem", "JAVA_TOOL_OPTIONS": ownStore, "REQUESTS_CA_BUNDLE": "", "AWS_CA_BUNDLE": ""} {
		if got := env.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if got := env.Get("PYTHONPATH"); !strings.HasPrefix(got, store) || !strings.HasSuffix(got, ":lib") {
		t.Errorf("PYTHONPATH is %q", got)
	}
	if got, _ := os.ReadFile(env.Get("NODE_EXTRA_CA_CERTS")); string(got) != "own\n"+string(keys.Authority()) {
		t.Errorf("the file of Node.js has %q", got)
	}
	files, _ := filepath.Glob(store + "/*")
	for _, path := range files {
		if text, _ := os.ReadFile(path); strings.Contains(string(text), "PRIVATE KEY") {
			t.Errorf("%s has a key", path)
		}
	}
}

func TestCurlTrustsTheAuthorityBesideItsOwnFolder(t *testing.T) {
	dir := t.TempDir()
	keys, err := keyring.New(keyring.InFolder(filepath.Join(dir, "trust")))
	if err != nil {
		t.Fatal(err)
	}
	own, err := keyring.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	const key = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"
	if err := os.WriteFile(filepath.Join(dir, "own.pem"), append(own.Authority(), key...), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, issuer := range map[string]*keyring.Keyring{"the test authority": keys, "that of the folder": own} {
		certificate, err := issuer.Issue("127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewUnstartedServer(http.NotFoundHandler())
		server.TLS = &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12}
		server.StartTLS()
		t.Cleanup(server.Close)
		cmd := exec.CommandContext(t.Context(), "curl", "-sS", server.URL)
		cmd.Env = []string{"SSL_CERT_DIR=/missing:" + dir}
		if err := keys.Prepare(0, cmd); err != nil {
			t.Fatal(err)
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("curl does not trust %s: %v: %s", name, err, out)
		}
		if text, _ := os.ReadFile(userenv.Environment(cmd.Environ()).Get("SSL_CERT_FILE")); strings.Contains(string(text), "PRIVATE KEY") {
			t.Error("the bundle has a key")
		}
	}
}
