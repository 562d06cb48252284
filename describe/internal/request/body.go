package request

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/stream"
	"chaosctl/internal/input/unreadable"
)

func encodingOf(header http.Header) string {
	return strings.Join(header.Values("Content-Encoding"), ",")
}

// decode replaces the body of a complete response by its text. A body that cannot be decoded is an error only if the request needs it.
func (r *Request) decode(got Response, limit int) (Response, error) {
	text, err := decodeText(got.Text, encodingOf(got.Header), limit)
	got.Text = text
	if unreadable.Is(err) {
		got.BodyErr = err
	}
	if err != nil && r.needsBody(got) {
		return got, err
	}
	return got, nil
}

func decodeText(body, encoding string, limit int) (string, error) {
	if stream.IsPlain(body, encoding) {
		return body, nil
	}
	content, err := stream.Decode(strings.NewReader(body), encoding)
	if err != nil {
		return "", stream.EncodingError(encoding, err)
	}
	text, err := io.ReadAll(io.LimitReader(content, int64(limit)+1))
	if stream.IsWrongEncoding(err) {
		return "", stream.EncodingError(encoding, err)
	}
	if err != nil {
		return "", fmt.Errorf("the compressed response is damaged: %w", err)
	}
	if err := bounded.CheckSize(text, limit); err != nil {
		return "", err
	}
	return string(text), nil
}

// selectsMetadata matches a program that only selects the status or a header.
var selectsMetadata = regexp.MustCompile(`^\$(status|headers[.\["]+[\w-]+["\]]*)$`)

// needsBody reports whether the status of a response is not enough for the request.
func (r *Request) needsBody(got Response) bool {
	readsSuccess := r.rules.Finds != "" || r.JoinsItems()
	for _, program := range r.programs {
		readsSuccess = readsSuccess || !selectsMetadata.MatchString(program.String())
	}
	return r.classifier.hasWords() || readsSuccess && r.classifier.meaning(got) == done
}

// reportUnreadable tells the cycle if an error is due to chaosctl. An invariant becomes inconclusive instead, and the campaign goes on:
// its response grows with the data, and may fit on the next cluster.
func (r *Request) reportUnreadable(ctx context.Context, err error) {
	if unreadable.Is(err) && r.rules.category != invariant {
		unreadable.Report(ctx, fmt.Errorf("%s: %w", r.path, err))
	}
}
