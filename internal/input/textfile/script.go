package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// CheckScript explains why a script cannot be started. The kernel would only say that the script itself does not exist, or has a
// wrong format. It leaves a file that cannot be read to the start.
func CheckScript(path string) error {
	raw := head(path, interpreterBytes)
	text := searchable(raw)
	line, _, _ := strings.Cut(string(text), "\n")
	rest, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(rest)
	switch {
	case isScript && !bytes.HasPrefix(raw, []byte("#!")):
		return fmt.Errorf("the script %s %s, which hides its interpreter: %s", path, marking(raw), plainRemedy)
	case !isScript || len(words) == 0 || !filepath.IsAbs(words[0]):
		return nil
	case strings.HasSuffix(line, "\r") && (len(words) == 1 || filepath.Base(words[0]) == "env" && len(words) == 2):
		return fmt.Errorf("the script %s has CRLF line ends, so that its interpreter is not found: save it with LF", path)
	}
	if _, err := os.Stat(words[0]); err != nil {
		return fmt.Errorf("the interpreter %q of the script %s does not exist: install it, or correct the first line", words[0], path)
	}
	return nil
}

// CheckPlain refuses a byte-order mark and UTF-16 in a file that a library reads by itself.
func CheckPlain(path string) error {
	if problem := marking(head(path, interpreterBytes)); problem != "" {
		return fmt.Errorf("%s %s: %s", path, problem, plainRemedy)
	}
	return nil
}

const plainRemedy = "save it as UTF-8 without a byte-order mark"

// marking says how the start of a text differs from plain UTF-8, or returns "".
func marking(start []byte) string {
	switch {
	case isUTF16(start):
		return "is in UTF-16"
	case bytes.HasPrefix(start, []byte("\ufeff")):
		return "begins with a byte-order mark"
	}
	return ""
}

// interpreterBytes is the length of the start of a script in which the kernel looks for the interpreter.
const interpreterBytes = 256

// searchable applies the byte-order mark of a file that need not be text, such as a program.
func searchable(start []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), start) // it accepts all bytes
	return text
}

// head returns the start of a regular file, or nil if it cannot be read.
func head(path string, size int) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	start := make([]byte, size)
	n, _ := io.ReadFull(file, start)
	return start[:n]
}
