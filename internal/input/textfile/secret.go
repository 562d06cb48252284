package textfile

import (
	"regexp"
	"strings"
)

// MaxKeyFile is the size in bytes of the largest file with keys, certificates or credentials.
const MaxKeyFile = 1 << 20

var (
	// keyFileStart tells a file of keys from a program that has one for its tests. OpenSSL writes attributes before a block.
	keyFileStart = regexp.MustCompile(`^(?:\s*#[^!].*)*\s*(?:-----BEGIN |Bag Attributes|PuTTY-User-Key-File-|SU[A-Z2-7]{56})`)
	keyLine      = regexp.MustCompile(`(?m)^\s*(?:-----BEGIN .*(?:PRIVATE KEY|NATS USER|NKEY SEED)|PuTTY-User-Key-File-|SU[A-Z2-7]{56}\s*$)`)
)

// HasPrivateKey reports whether a file looks like a private key of SSH or TLS, or like the credentials of NATS.
func HasPrivateKey(path string) bool {
	const afterCertificates = 64 << 10 // bytes: the key may follow its chain, also in UTF-16
	// A file that cannot be read is not sent either.
	start := searchable(head(path, afterCertificates))
	return keyFileStart.Match(start) && keyLine.Match(start)
}

// Secret returns the value of an environment variable without the line end that a file with CRLF leaves in it.
func Secret(value string) string { return strings.TrimRight(value, "\r\n") }
