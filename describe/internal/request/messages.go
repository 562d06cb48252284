package request

import (
	"context"
	"encoding/json"
	"io"
	"mime"
	"net/http"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/jq"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/stream"
)

// split passes on the messages of a body as JSON. The response to a long poll is a stream of one message.
func split(header http.Header, body io.Reader, handle func(message string) error) error {
	if mediaType, _, _ := mime.ParseMediaType(header.Get(contentType)); mediaType != "text/event-stream" {
		return stream.JSON(body, func(message []byte) error { return handle(string(message)) })
	}
	return stream.Events(body, func(e stream.Event) error {
		if err := bounded.CheckDepth(e.Data); err != nil {
			return err
		}
		message, err := json.Marshal(map[string]any{"id": e.ID, "event": e.Type, "data": jq.AsJSON(e.Data)})
		if err != nil {
			return err
		}
		return handle(string(message))
	})
}

// splitRest passes on the messages of a response that was read whole, such as the output of a command.
func (r *Request) splitRest(ctx context.Context, got Response, c Call) Response {
	err := split(got.Header, strings.NewReader(got.Text), func(message string) error {
		one := got
		one.Text = message
		return r.passOn(ctx, one, c)
	})
	if err != nil {
		got.Result = cluster.WriteResult{Code: got.Code, Err: err}
	}
	return got
}

func (r *Request) passOn(ctx context.Context, message Response, c Call) error {
	if message.IsOK() {
		message = r.judge(ctx, message, c)
	}
	return c.Each(message)
}
