package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
)

// Client calls the API at a URL. A response with an error becomes an *Error.
type Client string

// Cluster describes the nodes.
func (c Client) Cluster(ctx context.Context) (Cluster, error) {
	return call[Cluster](ctx, c, http.MethodGet, "/cluster", "")
}

// Ready waits until the nodes accept requests.
func (c Client) Ready(ctx context.Context) (Cluster, error) {
	return call[Cluster](ctx, c, http.MethodPost, "/ready", "")
}

// Finish is Ready at the end of a test.
func (c Client) Finish(ctx context.Context) (Cluster, error) {
	return call[Cluster](ctx, c, http.MethodPost, "/ready?finished=true", "")
}

// Reset replaces the cluster with a new one.
func (c Client) Reset(ctx context.Context) (Cluster, error) {
	return call[Cluster](ctx, c, http.MethodPost, "/reset", "")
}

// Restore returns a cluster of crash-points to the data of its start. That of chaosctl up has no such route.
func (c Client) Restore(ctx context.Context) error {
	_, err := call[struct{}](ctx, c, http.MethodPost, "/restore", "")
	return err
}

// Start starts faults, which end with this process at the latest. Shared ones are meant for any caller, and not for one test.
func (c Client) Start(ctx context.Context, faults string, isShared bool) (Started, error) {
	return call[Started](ctx, c, http.MethodPost, fmt.Sprintf("/faults?pid=%d&shared=%t", os.Getpid(), isShared), faults)
}

// Heal ends faults. It also returns the evidence that comes with an error.
func (c Client) Heal(ctx context.Context, id string, allowsNoEffect bool) (Evidence, error) {
	evidence, err := call[Evidence](ctx, c, http.MethodDelete, fmt.Sprintf("/faults/%s?allow_no_effect=%t", id, allowsNoEffect), "")
	if failure, ok := errors.AsType[*Error](err); ok && failure.Evidence != nil {
		evidence = *failure.Evidence
	}
	return evidence, err
}

func call[Result any](ctx context.Context, c Client, method, path, body string) (result Result, err error) {
	request, err := http.NewRequestWithContext(ctx, method, string(c)+path, strings.NewReader(body))
	if err != nil {
		return result, fmt.Errorf("%s is no URL", URLVariable)
	}
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := direct.Do(request)
	if withURL, ok := errors.AsType[*url.Error](err); ok { // the URL has the credential
		err = withURL.Err
	}
	if err != nil {
		return result, fmt.Errorf("reach the cluster of chaosctl up at %s: %w", URLVariable, err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		err = json.NewDecoder(response.Body).Decode(&result)
		return result, err
	}
	failure := &Error{Code: Internal, Message: "chaosctl up has responded with " + response.Status}
	_ = json.NewDecoder(response.Body).Decode(failure) // the status remains
	return result, failure
}
