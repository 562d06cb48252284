package examplestore_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/systems/examplestore"
	"chaosctl/test/support/freeport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func send(t *testing.T, method, url, body string) (status int, answer string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// TestAcknowledgesWithMostNodes starts two of three nodes, and then only one.
func TestAcknowledgesWithMostNodes(t *testing.T) {
	t.Parallel()
	addresses := make([]string, 3)
	for i := range addresses {
		addresses[i] = fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	}
	stops := make([]context.CancelFunc, 2)
	for i := range stops {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		peers := []string{addresses[1-i], addresses[2]}
		go func() { ended <- examplestore.Serve(ctx, addresses[i], t.TempDir(), peers) }()
		stops[i] = func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
		for status := 0; status != http.StatusOK; {
			status, _ = send(t, http.MethodGet, "http://"+addresses[i]+"/health", "")
		}
	}
	defer stops[0]()
	key := "http://" + addresses[0] + "/keys/a"
	if status, answer := send(t, http.MethodPut, key, "1"); status != http.StatusOK {
		t.Errorf("a write to 2 of 3 nodes: status %d: %s", status, answer)
	}
	if _, value := send(t, http.MethodGet, "http://"+addresses[1]+"/keys/a", ""); value != "1" {
		t.Errorf("the other node has %q, want 1", value)
	}
	stops[1]()
	if status, _ := send(t, http.MethodPut, key, "2"); status != http.StatusServiceUnavailable {
		t.Errorf("a write to 1 of 3 nodes: status %d, want 503", status)
	}
}
