package plugin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/textfile"
)

// protocol is the version of requests and answers.
const protocol = 1

const (
	verbDescribe = "describe"
	verbCheck    = "check"
	verbPlan     = "plan"
	verbInject   = "inject"
	verbObserve  = "observe"
	verbHeal     = "heal"
)

// Limits of a call. The docs state them.
const (
	callTimeout  = 10 * time.Second // an interpreter takes seconds to start on a busy host
	healTimeout  = 7 * time.Second  // it leaves a part of healBudget for the rollback
	judgeTimeout = 30 * time.Second
	maxOutput    = 1 << 20 // bytes, of stdout and of stderr
	maxDepth     = 16
	maxQuote     = 300 // bytes of a plug-in's words in an error
	maxLine      = 900 // bytes of an error
)

var errTimeout = errors.New("did not end")

// runner runs a command to its end. At the end of ctx, it kills the command with its children.
type runner func(ctx context.Context, cmd *exec.Cmd) error

// call runs a verb and decodes its answer, which may be empty. It returns an *Error.
func (p Plugin) call(ctx context.Context, run runner, r request, answer any) error {
	stdout, err := p.execute(ctx, run, r, []string{p.Path, r.Verb})
	if err == nil {
		err = decode(stdout, answer)
	}
	if err != nil {
		return p.errorf("%s %w", r.Verb, err)
	}
	return nil
}

func (p Plugin) timeout(verb string) time.Duration {
	switch {
	case verb == verbHeal:
		return healTimeout
	case verb == verbCheck && p.Type == Checker:
		return judgeTimeout
	}
	return callTimeout
}

// execute runs a command within the limits, and returns its stdout. The text of an error continues a sentence about the command.
func (p Plugin) execute(ctx context.Context, run runner, r request, args []string) ([]byte, error) {
	r.Protocol, r.Name = protocol, p.Name
	input, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("got no request: %w", err)
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	limit := p.timeout(r.Verb)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w within %v", errTimeout, limit))
	defer cancel()
	stdout, stderr := &output{name: "stdout", stop: stop}, &output{name: "stderr", stop: stop}
	cmd := exec.Command(args[0], args[1:]...) //nolint:gosec,noctx // the user has chosen the program, and run ends it
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(append(input, '\n')), stdout, stderr
	cmd.Dir = filepath.Dir(p.Path)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=/nonexistent", "LC_ALL=C"}, r.environment()...)
	err = run(ctx, cmd)
	words := lastWords(stderr.text)
	_, hasRun := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case err == nil:
		return stdout.text, nil
	case hasRun:
		err, words = fmt.Errorf("failed (%w)", err), cmp.Or(ownError(stdout.text), words, lastWords(stdout.text))
	default:
		err = fmt.Errorf("could not start: %w", explainStart(err))
	}
	if words != "" {
		err = fmt.Errorf("%w: %s", err, words)
	}
	return nil, err
}

// explainStart adds the usual cause to the error of a program that exists and yet is not found.
func explainStart(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w; check its #! line", err)
	}
	return err
}

// output keeps what a program prints, and ends a program that prints too much.
type output struct {
	name string
	stop context.CancelCauseFunc
	text []byte
}

func (o *output) Write(data []byte) (int, error) {
	room := maxOutput - len(o.text)
	if o.text = append(o.text, data[:min(len(data), room)]...); len(data) > room {
		o.stop(fmt.Errorf("printed more than 1 MiB on %s, beginning with %.40q", o.name, o.text))
	}
	return len(data), nil
}

// envelope has the fields that every answer may have.
type envelope struct {
	Protocol json.RawMessage `json:"protocol"`
	Error    string          `json:"error"`
}

func ownError(stdout []byte) string {
	var e envelope
	_ = json.NewDecoder(textfile.NewReader(bytes.NewReader(stdout))).Decode(&e) // a program that fails may print anything
	return shorten(e.Error, maxQuote)
}

// decode refuses unknown fields, because a misspelled one would be taken for a missing one.
func decode(stdout []byte, answer any) error {
	decoded, err := textfile.Decode(stdout)
	if err != nil {
		return fmt.Errorf("must print one JSON object in UTF-8: %w", err)
	}
	text := bytes.TrimSpace([]byte(decoded))
	if len(text) == 0 {
		return nil
	}
	if depth(text) > maxDepth {
		return fmt.Errorf("printed JSON that is nested more than %d levels deep", maxDepth)
	}
	if text[0] != '{' || !json.Valid(text) {
		return fmt.Errorf("must print one JSON object, but printed: %s", shorten(string(text), maxQuote))
	}
	var e envelope
	_ = json.Unmarshal(text, &e) // the strict decoder below reports wrong types
	switch {
	case e.Protocol != nil && string(e.Protocol) != fmt.Sprint(protocol):
		return fmt.Errorf("speaks protocol version %s, but this chaosctl speaks version %d", shorten(string(e.Protocol), maxQuote), protocol)
	case e.Error != "":
		return fmt.Errorf("failed: %s", shorten(e.Error, maxQuote))
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(answer)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("gave an invalid response: the field %q cannot hold this %s", wrong.Field, wrong.Value)
	}
	if err != nil {
		return fmt.Errorf("gave an invalid response: %s", strings.TrimPrefix(err.Error(), "json: "))
	}
	return nil
}

// depth returns the nesting of a JSON text, up to its first mistake or to the first level that is too deep.
func depth(text []byte) int {
	level, deepest := 0, 0
	for decoder := json.NewDecoder(bytes.NewReader(text)); deepest <= maxDepth; {
		token, err := decoder.Token()
		if err != nil {
			break
		}
		switch token {
		case json.Delim('{'), json.Delim('['):
			level++
		case json.Delim('}'), json.Delim(']'):
			level--
		}
		deepest = max(deepest, level)
	}
	return deepest
}

// lastWords returns the last line, where most programs say why they end. A Go program says it before its stack trace.
func lastWords(text []byte) string {
	text, _, _ = bytes.Cut(text, []byte("\n\ngoroutine "))
	text = bytes.TrimSpace(text)
	return shorten(string(text[bytes.LastIndexByte(text, '\n')+1:]), maxQuote)
}

func clean(text string) string { return shorten(text, maxLine) }

func shorten(text string, limit int) string { return strings.TrimSpace(clip.Line(text, limit)) }
