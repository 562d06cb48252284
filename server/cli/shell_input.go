package cli

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const shellPrompt = "memory> "

const maxLineLength = 1 << 20 // bytes

var errLineTooLong = errors.New("the line is longer than 1 MiB")

// lineReader reads lines in a goroutine, because a blocked read cannot be canceled.
type lineReader struct {
	requests chan struct{}
	lines    chan lineResult
	done     chan struct{} // closed when the goroutine ends
	prepare  func() (restore func())
}

type lineResult struct {
	line string
	err  error
}

// newLineReader reads standard input. On a terminal, lines can be edited and there is a history.
func newLineReader(c *cli.Context) *lineReader {
	r := &lineReader{requests: make(chan struct{}), lines: make(chan lineResult, 1), done: make(chan struct{})}
	var read func() (string, error)
	if in, ok := c.App.Reader.(*os.File); ok && term.IsTerminal(int(in.Fd())) { //nolint:gosec // descriptors are small
		read = r.readTerminal(in, c.App.ErrWriter)
	} else {
		read = r.readPlain(c.App.Reader, c.App.ErrWriter)
	}
	go func() {
		defer close(r.done)
		for range r.requests {
			line, err := read()
			r.lines <- lineResult{line, err}
		}
	}()
	return r
}

// next prints the prompt and returns the next line. After an error other than errLineTooLong there are no more lines.
func (r *lineReader) next(ctx context.Context) (string, error) {
	defer r.prepare()()
	r.requests <- struct{}{}
	select {
	case result := <-r.lines:
		return result.line, result.err
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

// close ends the goroutine. If ctx has ended, a read may still block; it lasts until the process ends.
func (r *lineReader) close(ctx context.Context) {
	close(r.requests)
	select {
	case <-r.done:
	case <-ctx.Done():
	}
}

func (r *lineReader) readPlain(in io.Reader, out io.Writer) func() (string, error) {
	r.prepare = func() func() {
		_, _ = io.WriteString(out, shellPrompt)
		return func() {}
	}
	// runLine refuses an invalid line. With textfile, that line would end the shell.
	buffered := bufio.NewReader(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
	return func() (string, error) { return readLine(buffered) }
}

// readTerminal sets the terminal to raw mode only while it waits for a line, so that Ctrl-C interrupts commands.
func (r *lineReader) readTerminal(in *os.File, out io.Writer) func() (string, error) {
	fd := int(in.Fd()) //nolint:gosec // descriptors are small
	terminal := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, out}, shellPrompt)
	r.prepare = func() func() {
		state, err := term.MakeRaw(fd)
		if err != nil {
			return func() {}
		}
		if width, height, err := term.GetSize(fd); err == nil && width > 0 {
			_ = terminal.SetSize(width, height)
		}
		return func() { _ = term.Restore(fd, state) }
	}
	return terminal.ReadLine
}

// readLine reads a line with its line feed. It skips a line that is too long.
func readLine(r *bufio.Reader) (string, error) {
	var line []byte
	tooLong := false
	for {
		part, err := r.ReadSlice('\n')
		if tooLong = tooLong || len(line)+len(part) > maxLineLength; !tooLong {
			line = append(line, part...)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF) && (len(line) > 0 || tooLong): // the last line may have no line feed
		case err != nil:
			return "", err
		}
		if tooLong {
			return "", errLineTooLong
		}
		return string(line), nil
	}
}
