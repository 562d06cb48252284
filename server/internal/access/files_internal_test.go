package access

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReadPEM(t *testing.T) {
	t.Parallel()
	const block = "-----BEGIN CERTIFICATE-----\r\nYQ==\r\n-----END CERTIFICATE-----\r\n"
	for name, text := range map[string]string{
		"joined files with marks": "\ufeff" + block + "\ufeff" + block,
		"UTF-16":                  "\xff\xfe" + strings.Join(strings.Split(block+block, ""), "\x00") + "\x00",
	} {
		data, err := readText(writeFile(t, text))
		first, rest := pem.Decode([]byte(data))
		if second, _ := pem.Decode(rest); err != nil || first == nil || second == nil {
			t.Errorf("%s: no two blocks in %q, %v", name, data, err)
		}
	}
	file := writeFile(t, "friendlyName: caf\xe9\n"+block)
	if _, err := (Config{PeerCA: file}).loadPeerCAs(); err == nil || !strings.Contains(err.Error(), file+": line 1: the byte 0xE9") {
		t.Errorf("a name in Latin-1: %v", err)
	}
}

func TestAllowlistFromWindows(t *testing.T) {
	t.Parallel()
	if allowed, err := loadAllowlist(writeFile(t, "\ufeff"+strings.Repeat("ab", 32)+"\r\n")); len(allowed) != 1 || err != nil {
		t.Errorf("got %v, %v", allowed, err)
	}
}
