package filecall

import (
	"bytes"
	"io"
	"os"
	"strings"
	"unicode"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/input/message"
)

// TextLogs tells the messages of a service from its data. A text log has a name like that of one, starts with plain text, and was
// never synced. The zero value is ready for use.
type TextLogs struct{ isData map[string]bool } // by path, of files with the name of a log

// Synced notes that the service has synced a file.
func (t *TextLogs) Synced(dir, path string) {
	if hasLogName(dir, path) {
		t.remember(path, true)
	}
}

// Contains reports whether a file in a data directory is a text log.
func (t *TextLogs) Contains(dir, path string) bool {
	if !hasLogName(dir, path) {
		return false
	}
	if isData, isKnown := t.isData[path]; isKnown {
		return !isData
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	start, _ := io.ReadAll(io.LimitReader(file, 512)) // what cannot be read is judged by its name
	isData := bytes.ContainsFunc(start, func(r rune) bool { return r < ' ' && !unicode.IsSpace(r) && r != '\x1b' })
	if len(start) > 0 {
		t.remember(path, isData)
	}
	return !isData
}

func (t *TextLogs) remember(path string, isData bool) {
	if t.isData == nil {
		t.isData = map[string]bool{}
	}
	t.isData[path] = isData
}

// hasLogName accepts server.log, app.log.1, stderr.txt, LOG and logs/today, but not wal.log, 000003.log or log.
func hasLogName(dir, path string) bool {
	return message.IsLogName(nodepath.InMount(strings.TrimLeft(strings.TrimPrefix(path, dir), "/")))
}
