package fleet

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
)

func TestKeyFilesAsEditorsSaveThem(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(nil)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	user, _ := nkeys.CreateUser()
	seed, _ := user.Seed()
	files := map[string]string{
		"cert": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})),
		"key":  string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"seed": string(seed) + "\n",
		"creds": "-----BEGIN NATS USER JWT-----\na.b.c\n------END NATS USER JWT------\n\n" +
			"-----BEGIN USER NKEY SEED-----\n" + string(seed) + "\n------END USER NKEY SEED------\n",
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	for name, save := range map[string]func(string) string{
		"BOM and CRLF": func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") },
		"UTF-16":       func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" },
		"a comment":    func(text string) string { return "# André\n" + strings.TrimSpace(text) },
	} {
		for file, text := range files {
			if err := os.WriteFile(filepath.Join(home, file), []byte(save(text)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, creds := range []string{"~/seed", "~/creds"} {
			e, err := Access{URL: "tls://localhost", CA: "~/cert", Cert: "~/cert", Key: "~/key", Creds: creds}.Resolve(func(string) string { return "token\r" })
			if err != nil || e.Token != "token" {
				t.Fatalf("%s: the token %q, %v", name, e.Token, err)
			}
			options, err := e.fileOptions()
			var o nats.Options
			for i := 0; err == nil && i < len(options); i++ {
				err = options[i](&o)
			}
			if err != nil {
				t.Fatalf("%s, %s: %v", name, creds, err)
			}
			signature, err := o.SignatureCB([]byte("nonce"))
			if err = errors.Join(err, user.Verify([]byte("nonce"), signature)); err != nil {
				t.Errorf("%s, %s: %v", name, creds, err)
			}
			if creds == "~/creds" {
				if jwt, err := o.UserJWT(); jwt != "a.b.c" {
					t.Errorf("%s: the JWT is %q, %v", name, jwt, err)
				}
			}
		}
	}
	for _, a := range []Access{{CA: "/dev/zero"}, {Cert: "/dev/zero"}, {Creds: "/dev/zero"}} {
		if _, err := a.fileOptions(); err == nil || !strings.Contains(err.Error(), "more than the limit of 1048576 bytes") {
			t.Errorf("%+v: got %v, want the limit", a, err)
		}
	}
}
