//go:build e2e

package e2e_test

import (
	"bufio"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
)

// TestLivePage follows a campaign to its end over HTTP. Its fault lasts longer than the test may, so that only the heal button
// can end it.
func TestLivePage(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	address := fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	r := w.start(t, currentUser(), "run", "--ui="+address, "--fault", "pause(for=10m)", "--cycles", "1")
	r.awaitPause(t)
	url := "http://" + address + "/"
	response, err := http.Get(url + "events")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	stream := bufio.NewScanner(response.Body)
	await := func(text string) {
		t.Helper()
		for stream.Scan() {
			if strings.Contains(stream.Text(), text) {
				return
			}
		}
		t.Fatalf("the stream ended without %q: %v", text, stream.Err())
	}
	await("<code>pause(")
	healed, err := http.Post(url+"heal", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	healed.Body.Close()
	await("1 passed, 0 failed")
	await("event: end")
	if status := r.wait(t); status != 0 {
		t.Errorf("exit status %d, want 0\n%s", status, r.stderr.String())
	}
	wantNoResidue(t, w)
}

// TestServe opens the pages of an empty output folder, and ends the server like a service manager.
func TestServe(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	address := fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	r := w.start(t, currentUser(), "serve", "--listen", address, ".")
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(5 * time.Millisecond) {
		response, err := http.Get("http://" + address + "/past/")
		if err == nil {
			response.Body.Close()
			if response.StatusCode != http.StatusOK {
				t.Errorf("status %d, want 200", response.StatusCode)
			}
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
	r.signal(t, syscall.SIGTERM)
	if status := r.wait(t); status != 143 {
		t.Errorf("exit status %d, want 143\n%s", status, r.stderr.String())
	}
	wantNoResidue(t, w) // such as the files of the pages
}

func TestServeWithALastingToken(t *testing.T) {
	t.Parallel()
	const token = "0123456789abcdef"
	w := newWorkspace(t, currentUser())
	w.writeText(t, "short", "guess\n")
	w.run(t, currentUser(), "serve", "--token-file", "short", ".").wantStatus(t, 2)

	w.writeText(t, "token", token+"\n")
	port := freeport.New(t)
	r := w.start(t, currentUser(), "serve", "--listen", fmt.Sprint("127.0.0.1:", port), "--token-file", "token", ".")
	await(t, "the server listens", func() bool { return isListening(port) })
	for sent, want := range map[string]int{token: http.StatusOK, "": http.StatusUnauthorized} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/metrics", port), nil)
		request.Header.Set("Authorization", "Bearer "+sent)
		if got := statusOf(t, http.DefaultClient, request); got != want {
			t.Errorf("the token %q gets status %d, want %d", sent, got, want)
		}
	}
	r.signal(t, syscall.SIGTERM)
	r.wait(t)
	if strings.Contains(r.stdout.String(), token) {
		t.Error("the token is printed")
	}
}

func statusOf(t *testing.T, client *http.Client, request *http.Request) int {
	t.Helper()
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	return response.StatusCode
}
