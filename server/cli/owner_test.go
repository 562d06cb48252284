package cli_test

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/otheruser"
)

// statusForOtherUser sends a request from a socket of another user.
func statusForOtherUser(t *testing.T, method, url, key string) (status int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-API-Key", key)
	response, err := otheruser.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func TestOnlyOwnerWithoutKey(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	for _, host := range []string{"127.0.0.1", "0.0.0.0"} {
		p := startServer(t, freeport.New(t), filepath.Join(t.TempDir(), "m.db"), "--host", host)
		if status := p.create("own"); status != http.StatusCreated {
			t.Errorf("%s: the owner gets status %d", host, status)
		}
		for _, path := range []string{"/api/v1/memories", "/api/v1/export", "/api/v1/sync/since", "/api/v1/cluster", "/metrics"} {
			status, body := statusForOtherUser(t, http.MethodGet, p.base+path, "any")
			if status != http.StatusForbidden || !strings.Contains(body, "--api-key-file") {
				t.Errorf("%s%s: another user gets status %d: %s", host, path, status, body)
			}
		}
		if status, _ := statusForOtherUser(t, http.MethodGet, p.base+"/api/v1/health", ""); status != http.StatusOK {
			t.Errorf("%s: the health check of another user gets status %d", host, status)
		}
	}

	shared := startServer(t, freeport.New(t), filepath.Join(t.TempDir(), "m.db"), "--api-key", "k")
	if status, body := statusForOtherUser(t, http.MethodGet, shared.base+"/api/v1/memories", "k"); status != http.StatusOK {
		t.Errorf("another user with the key gets status %d: %s", status, body)
	}

	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	mcp, log := command(t, t.TempDir(), "mcp", "--http", address), &output{}
	mcp.Stderr = log
	if err := mcp.Start(); err != nil {
		t.Fatal(err)
	}
	defer mcp.Wait()         //nolint:errcheck // it is killed
	defer mcp.Process.Kill() //nolint:errcheck // it may have ended
	waitFor(t, func() bool { return strings.Contains(log.String(), "server started") })
	if status, body := statusForOtherUser(t, http.MethodPost, "http://"+address+"/mcp", ""); status != http.StatusForbidden {
		t.Errorf("MCP: another user gets status %d: %s", status, body)
	}
}
