// Package legacy exchanges memories with servers that have only the sync routes of ai-memory 0.6.0. Servers of the release
// b1b88a4 also take deletions and links there.
package legacy

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// Limits of a push. A server accepts 1000 memories and 2 MiB.
const (
	maxPushRows  = 256
	maxPushBytes = 2<<20 - 64<<10
	maxAnswer    = 64 << 20
)

const pushPath = "/api/v1/sync/push"

// Client calls the sync routes of one server.
type Client struct {
	URL    string
	HTTP   *http.Client
	APIKey func() string // nil or an empty result for none
	Header http.Header   // for each request
}

// AnswerError means that the server has answered, but not as it should.
type AnswerError struct {
	Reason string
	Status int // of an HTTP answer that is not 2xx; otherwise 0
}

// Error returns the reason.
func (e *AnswerError) Error() string { return e.Reason }

type pushBody struct {
	Deletions []string          `json:"deletions,omitempty"` // ids; 0.6.0 ignores them, later versions do not
	DryRun    bool              `json:"dry_run"`
	Memories  []json.RawMessage `json:"memories"`
	Sender    string            `json:"sender_agent_id"`
}

type pushAnswer struct {
	Applied *int     `json:"applied"`
	Skipped *int     `json:"skipped"`
	IDs     []string `json:"ids"` // of what is stored; 0.6.0 does not report them
}

// Push sends the memories, deletions and links among some items. It returns the keys of the items that the server has not
// stored, or does not know what to do with.
//
// The server cannot undo a deletion, so it gets only acknowledged ones. For the first round of a deletion, it only has to show
// that it is there and will confirm the second.
func (c Client) Push(ctx context.Context, items []merge.Item) (missing []merge.Key, err error) {
	live := map[string]bool{} // a renamed memory has an item without a memory, too
	for _, i := range items {
		live[i.ID] = live[i.ID] || i.Memory != nil
	}
	body := pushBody{Memories: []json.RawMessage{}, Sender: SenderID()}
	var sent, deleted, links []merge.Item
	size := 0
	flush := func() error {
		if len(sent)+len(deleted) == 0 {
			return nil
		}
		keys, err := c.pushOnce(ctx, body, sent, deleted)
		missing = append(missing, keys...)
		body.Memories, body.Deletions, sent, deleted, size = []json.RawMessage{}, nil, nil, nil, 0
		return err
	}
	for _, i := range items {
		var text []byte
		if i.Memory != nil {
			if text, err = encode(i.Memory); err != nil {
				missing = append(missing, i.Key)
				continue
			}
		}
		if size+len(text) > maxPushBytes || len(sent)+len(deleted) == maxPushRows {
			if err := flush(); err != nil {
				return nil, err
			}
		}
		switch {
		case i.Memory != nil:
			body.Memories, sent, size = append(body.Memories, text), append(sent, i), size+len(text)+1
		case i.Record != nil && i.Kind == memory.KindLink:
			links = append(links, i)
		case i.Record != nil || live[i.ID] || i.IsLocal():
			missing = append(missing, i.Key)
		case i.IsDeleting():
			deleted = append(deleted, i)
		default:
			body.Deletions, deleted = append(body.Deletions, i.ID), append(deleted, i)
		}
	}
	if err := flush(); err != nil {
		return nil, err
	}
	keys, err := c.pushLinks(ctx, links)
	return append(missing, keys...), err
}

func encode(m *memory.Memory) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(m)
	return bytes.TrimSpace(text.Bytes()), err
}

func (c Client) pushOnce(ctx context.Context, body pushBody, sent, deleted []merge.Item) (missing []merge.Key, err error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	var answer pushAnswer
	if err := c.call(ctx, http.MethodPost, pushPath, nil, text, &answer); err != nil {
		return nil, err
	}
	stored := map[string]bool{}
	for _, id := range answer.IDs {
		stored[id] = true
	}
	for _, i := range deleted {
		if answer.IDs == nil || !i.IsDeleting() && !stored[i.ID] {
			missing = append(missing, i.Key)
		}
	}
	switch {
	case answer.IDs != nil:
		for _, i := range sent {
			if !stored[i.ID] {
				missing = append(missing, i.Key)
			}
		}
	case answer.Applied == nil || answer.Skipped == nil:
		return nil, &AnswerError{Reason: "the answer lacks ids, applied and skipped"}
	case *answer.Skipped == 0 && *answer.Applied >= len(sent):
	case len(sent) == 1:
		return append(missing, sent[0].Key), nil
	default: // the answer does not say which ones are missing
		body.Deletions = nil
		for i, memory := range body.Memories {
			one := body
			one.Memories = []json.RawMessage{memory}
			keys, err := c.pushOnce(ctx, one, sent[i:i+1], nil)
			if err != nil {
				return nil, err
			}
			missing = append(missing, keys...)
		}
	}
	return missing, nil
}

// MaxSinceRows is the largest page that Since returns.
const MaxSinceRows = 10_000

// Since returns memories with updated_at after a time (empty: all), ordered by the text of updated_at.
func (c Client) Since(ctx context.Context, after string, limit int) ([]memory.Memory, error) {
	query := url.Values{"limit": {strconv.Itoa(limit)}, "peer": {SenderID()}}
	if after != "" {
		query.Set("since", after)
	}
	var answer struct {
		Memories *[]memory.Memory `json:"memories"`
	}
	if err := c.call(ctx, http.MethodGet, "/api/v1/sync/since", query, nil, &answer); err != nil {
		return nil, err
	}
	if answer.Memories == nil {
		return nil, &AnswerError{Reason: "the answer lacks memories"}
	}
	return *answer.Memories, nil
}

// Health calls a route that every version has.
func (c Client) Health(ctx context.Context) error {
	return c.call(ctx, http.MethodGet, "/api/v1/health", nil, nil, new(any))
}

func (c Client) call(ctx context.Context, method, path string, query url.Values, body []byte, answer any) error {
	u, err := url.Parse(c.URL)
	if err != nil {
		return err
	}
	u = u.JoinPath(path)
	u.RawQuery = query.Encode()
	request, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	maps.Copy(request.Header, c.Header)
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	request.Header.Set("X-Agent-Id", SenderID())
	if c.APIKey != nil && c.APIKey() != "" {
		request.Header.Set("X-API-Key", c.APIKey())
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close() //nolint:errcheck // the body was read
	text, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return err
	}
	if response.StatusCode/100 != 2 {
		return &AnswerError{Reason: fmt.Sprintf("http status %d", response.StatusCode), Status: response.StatusCode}
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return &AnswerError{Reason: "invalid answer: " + err.Error()}
	}
	return nil
}

// SenderID returns host:<hostname>. It replaces characters that are invalid in an agent id.
func SenderID() string {
	name, err := os.Hostname()
	if err != nil || name == "" {
		name = "unknown"
	}
	return "host:" + strings.Map(func(c rune) rune {
		if c < 0x80 && (c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z' || strings.ContainsRune("-._", c)) {
			return c
		}
		return '-'
	}, name[:min(len(name), 120)])
}
