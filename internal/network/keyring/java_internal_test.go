package keyring

import (
	"bytes"
	"slices"
	"testing"
)

func TestTrustStoreKeepsItsCertificates(t *testing.T) {
	var bundle []byte
	for range 2 {
		k, err := New(nil)
		if err != nil {
			t.Fatal(err)
		}
		bundle = slices.Concat(bundle, k.Authority())
	}
	if got := certificatesIn(javaKeyStore(bundle)); !bytes.Equal(got, bundle) {
		t.Errorf("got %s, want %s", got, bundle)
	}
}
