// Package output reads the closed logs of a cluster with the times of their lines. It selects the lines that may explain a failure, and
// merges the logs for a reader. Its memory does not depend on the size of a log.
package output

import (
	"bufio"
	"errors"
	"io"
	"iter"
	"os"
	"strings"
	"time"

	"chaosctl/internal/files/nodelog"
)

// maxLine is the number of bytes that are kept of a line.
const maxLine = 2 << 10

// Log is the file of a node, a job or a client.
type Log struct {
	Path  string
	Node  int    // -1 for a job or a client
	Label string // for people
	Role  string // nodes of one role run the same program
}

// line is a line of a log, or the start of its node.
type line struct {
	text    string
	at      time.Time // zero if the log has no times
	isStart bool
}

// lines yields the last bytes of a log. One that cannot be read has no lines, because they decide no verdict.
func (l Log) lines(last int64) iter.Seq[line] {
	return func(yield func(line) bool) {
		file, err := os.Open(l.Path)
		if err != nil {
			return
		}
		defer file.Close()
		size, _ := file.Seek(0, io.SeekEnd)
		offset, _ := file.Seek(max(0, size-last), io.SeekStart)
		reader := bufio.NewReaderSize(file, maxLine)
		if offset > 0 {
			_, length := readLine(reader) // it lacks its beginning
			offset += length
		}
		stamps := nodelog.ReadStamps(l.Path)
		var at time.Time
		for {
			for ; len(stamps) > 0 && stamps[0].Offset <= offset; stamps = stamps[1:] {
				at = time.Unix(0, stamps[0].UnixNano)
				if stamps[0].IsStart && !yield(line{at: at, isStart: true}) {
					return
				}
			}
			text, length := readLine(reader)
			if length == 0 || !yield(line{text: text, at: at}) {
				return
			}
			offset += length
		}
	}
}

// readLine returns the beginning of the next line, and its whole length.
func readLine(reader *bufio.Reader) (text string, length int64) {
	for {
		part, err := reader.ReadSlice('\n')
		if length == 0 {
			text = strings.TrimRight(string(part), "\r\n")
		}
		length += int64(len(part))
		if !errors.Is(err, bufio.ErrBufferFull) {
			return text, length
		}
	}
}
