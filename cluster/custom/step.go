package custom

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
)

// step is an operation whose command runs where a node runs. A text alone is its request or its command.
type step Operation

// setText implements shortForm.
func (s *step) setText(text string) {
	if regexp.MustCompile(`^[A-Z]+ /`).MatchString(text) {
		s.Request = text
	} else {
		s.Command = text
	}
}

func (s *step) operation() *Operation { return (*Operation)(s) }

// stepFailure is the error of a step that has answered.
type stepFailure struct{ text string }

func (f *stepFailure) Error() string { return f.text }

// step runs a step once. It returns a *stepFailure if the answer is not ok, or if result finds nothing or false in it.
func (a *adapter) step(ctx context.Context, s *step, v variables, run cluster.RunFunc) error {
	if s.Command == "" {
		return a.clientStep(ctx, s, v)
	}
	return s.judge(capture(ctx, a.service.nodeCommand(s.Command, v), bounded.MaxAnswer, run))
}

// clientStep is step, but a command runs where the clients run.
func (a *adapter) clientStep(ctx context.Context, s *step, v variables) error {
	return s.judge(a.send(ctx, s.operation(), v, nil))
}

func (s *step) judge(got answer, err error) error {
	o, status := s.operation(), "status"
	if s.Command != "" {
		status = "exit status"
	}
	switch {
	case err != nil && got.words() != "":
		return fmt.Errorf("%w: %s", err, got.words())
	case err != nil:
		return err
	case o.meaning(got) != done:
		return &stepFailure{fmt.Sprintf("%s %d: %s", status, got.code, cmp.Or(got.words(), "no output"))}
	case o.Result == "":
		return nil
	}
	found, err := find(o.Result, got)
	if err == nil && (len(found) == 0 || found[0] == nil || found[0] == false) {
		return &stepFailure{fmt.Sprintf("%s is not true of the response: %s", o.Result, got.words())}
	}
	return err
}

// maxWords is the number of bytes of an answer that an error quotes.
const maxWords = 400

// words returns the end of an answer as one line. Programs say last why they fail.
func (a answer) words() string {
	text := cmp.Or(strings.TrimSpace(a.stderr), strings.TrimSpace(a.text))
	if len(text) > maxWords {
		text = "..." + text[len(text)-maxWords:]
	}
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

func withLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("no response within %v", limit))
}
