package textfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"chaosctl/internal/textfile"
)

func TestHasPrivateKey(t *testing.T) {
	for kind, want := range map[string]bool{
		"OPENSSH PRIVATE KEY": true, "RSA PRIVATE KEY": true, "PRIVATE KEY": true, "NATS USER JWT": true, "CERTIFICATE": false, "PUBLIC KEY": false,
	} {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte("-----BEGIN "+kind+"-----\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := textfile.HasPrivateKey(path); got != want {
			t.Errorf("%s: got %v, want %v", kind, got, want)
		}
	}
}
