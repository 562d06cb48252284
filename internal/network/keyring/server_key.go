package keyring

import (
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

const (
	maxSearchedFile    = 256 << 10 // bytes
	maxSearchedEntries = 20000     // of one folder
)

// KeyOf returns the chain of a node's server with its own key, or nil. It looks in the folder of the node, and in the files that its
// commands, its scripts and its configuration name.
func (k *Keyring) KeyOf(node int, chain []*x509.Certificate) *tls.Certificate {
	var certificates []byte
	for _, c := range chain {
		certificates = append(certificates, encodePEM(c.Raw)...)
	}
	var files []string
	for _, place := range k.Places()[node] {
		files = append(files, candidatesIn(place)...)
	}
	for _, path := range slices.Clone(files) {
		files = append(files, pathsIn(string(readSmall(path)))...)
	}
	for _, path := range files {
		if pair, err := tls.X509KeyPair(certificates, readSmall(path)); err == nil {
			return &pair
		}
	}
	return nil
}

// pathsIn returns the absolute paths of keys, scripts and configurations in some texts.
func pathsIn(texts ...string) (paths []string) {
	pattern := regexp.MustCompile(`(?:^|[\s="':])(/[^\s="':]+\.(?:key|pem|conf|cnf|sh))\b`)
	for _, text := range texts {
		for _, match := range pattern.FindAllStringSubmatch(text, -1) {
			paths = append(paths, match[1])
		}
	}
	return paths
}

// candidatesIn returns a file, or the keys and configurations below a folder.
func candidatesIn(place string) (paths []string) {
	entries := 0
	_ = filepath.WalkDir(place, func(path string, entry fs.DirEntry, _ error) error {
		entries++
		switch {
		case entries > maxSearchedEntries:
			return filepath.SkipAll
		case entry == nil || entry.IsDir():
		case path == place || slices.Contains([]string{".key", ".pem", ".conf", ".cnf"}, filepath.Ext(path)):
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

// readSmall returns nil unless it can read a small, regular file.
func readSmall(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxSearchedFile {
		return nil
	}
	text, _ := os.ReadFile(path)
	return text
}
