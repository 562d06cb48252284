package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// CheckScript explains why a script cannot be started. The kernel would only say that the script itself does not exist, or has a
// wrong format. It leaves a file that cannot be read to the start.
func CheckScript(path string) error {
	raw := head(path)
	text, _ := io.ReadAll(NewLenientReader(bytes.NewReader(raw))) // its last character may be cut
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
	if problem := marking(head(path)); problem != "" {
		return fmt.Errorf("%s %s: %s", path, problem, plainRemedy)
	}
	return nil
}

const plainRemedy = "save it as UTF-8 without a byte-order mark"

// marking says how the start of a text differs from plain UTF-8, or returns "".
func marking(start []byte) string {
	r := reader{raw: start, err: io.EOF}
	switch r.start(); {
	case r.order != nil:
		return "is in UTF-16"
	case len(r.raw) < len(start):
		return "begins with a byte-order mark"
	}
	return ""
}

// head returns as much of a regular file as the kernel reads to find its interpreter.
func head(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	start := make([]byte, 256)
	n, _ := file.Read(start)
	return start[:n]
}
