package keyring

import (
	"crypto/sha1" //nolint:gosec // the format demands it
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"slices"
	"strconv"
)

// javaKeyStore converts a bundle in the PEM format to JKS, which every Java reads without a password.
func javaKeyStore(bundle []byte) []byte {
	const (
		magicAndVersion    = "\xfe\xed\xfe\xed\x00\x00\x00\x02"
		trustedCertificate = 2
		// The usual password, changeit, in UTF-16, and the fixed text that follows it in the checksum.
		checksumPrefix = "\x00c\x00h\x00a\x00n\x00g\x00e\x00i\x00t" + "Mighty Aphrodite"
	)
	order := binary.BigEndian
	var entries []byte
	appendText := func(text string) { entries = append(order.AppendUint16(entries, uint16(len(text))), text...) }
	count := 0
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		count++
		entries = order.AppendUint32(entries, trustedCertificate)
		appendText(strconv.Itoa(count))          // its alias
		entries = order.AppendUint64(entries, 0) // its date
		appendText("X.509")
		entries = append(order.AppendUint32(entries, uint32(len(block.Bytes))), block.Bytes...)
	}
	store := append(order.AppendUint32([]byte(magicAndVersion), uint32(count)), entries...)
	checksum := sha1.Sum(slices.Concat([]byte(checksumPrefix), store)) //nolint:gosec // as above
	return append(store, checksum[:]...)
}

// certificatesIn returns those of a trust store in the PEM format. JKS, and PKCS #12 without a password, have them in clear.
func certificatesIn(store []byte) (bundle []byte) {
	const sequence, headerSize = "\x30\x82", 4 // in DER, with a length of two bytes
	for ; len(store) > headerSize; store = store[1:] {
		size := headerSize + int(binary.BigEndian.Uint16(store[len(sequence):]))
		if string(store[:len(sequence)]) != sequence || size > len(store) {
			continue
		}
		if _, err := x509.ParseCertificate(store[:size]); err == nil {
			bundle = append(bundle, encodePEM(store[:size])...)
			store = store[size-1:]
		}
	}
	return bundle
}
