//go:build integration

package etcd

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/input/stream"
	"chaosctl/metrics/history"
)

func TestMessagesOfAWatch(t *testing.T) {
	t.Parallel()
	const messages = `
{"result":{"header":{"revision":"7"},"watch_id":"-1"}}
{"result":{"header":{"revision":"6"},"created":true}}
{"result":{"events":[{"kv":{"key":"cy9r","value":"dg==","mod_revision":"7"}},{"type":"DELETE","kv":{"key":"cy9r","mod_revision":"8"}}]}}
{"result":{"header":{"revision":"9"}}}
{"result":{"canceled":true,"compact_revision":"20"}}`
	var got []history.WatchEvent
	w := watchStream{Watch: cluster.Watch{Namespace: "s", Deliver: func(e history.WatchEvent) error {
		got = append(got, e)
		return nil
	}}}
	err := stream.JSON(strings.NewReader(messages), w.deliver)
	want := []history.WatchEvent{{Position: 7, Key: "k", Value: "v"}, {Position: 8, Key: "k", Deleted: true}, {Position: 9}}
	if tooOld, ok := errors.AsType[*cluster.TooOldError](err); !ok || tooOld.ResumeAfter != 19 || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}
