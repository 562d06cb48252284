package textfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/internal/input/textfile"
)

func save(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func wide(ascii string) string {
	return "\xff\xfe" + strings.Join(strings.Split(ascii, ""), "\x00") + "\x00"
}

func TestPrivateKeysAsPeopleSaveThem(t *testing.T) {
	const key, certificate = "-----BEGIN PRIVATE KEY-----\r\nAA\r\n", "-----BEGIN CERTIFICATE-----\nAA\n-----END CERTIFICATE-----\n"
	for text, want := range map[string]bool{
		"\ufeff" + key: true, wide(key): true, "\r\n" + key: true, "# of Andr\xe9\n" + key: true, certificate + key: true,
		"Bag Attributes\n  friendlyName: a\n" + key: true, "SU" + strings.Repeat("A", 56) + "\r\n": true, "PuTTY-User-Key-File-3: ssh-rsa": true,
		"\ufeff" + certificate: false, "#!/bin/sh\ncat <<END\n" + key: false,
	} {
		if got := textfile.HasPrivateKey(save(t, text)); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestCheckScript(t *testing.T) {
	for text, want := range map[string]string{
		"#!/bin/sh\n": "<nil>", "\x7fELF\x02\x00\x00": "<nil>", "#!/bin/sh\r\n": "CRLF", "\ufeff#!/bin/sh\n": "begins with a byte-order mark",
		wide("#!/bin/sh\n"): "is in UTF-16", "#!/no/such\n": "does not exist",
	} {
		if got := fmt.Sprint(textfile.CheckScript(save(t, text))); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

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
