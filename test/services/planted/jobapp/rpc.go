package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"planted/internal/bug"
)

const (
	poolSize    = 32
	callTimeout = 1500 * time.Millisecond
)

type nothing struct{}

type statusError int

func (e statusError) Error() string { return fmt.Sprintf("status %d", int(e)) }

type backends struct {
	store, payments *client
}

// client calls one service, with a limit on concurrent calls.
type client struct {
	address string
	slots   chan nothing
	http    http.Client
}

func newClient(address string) *client {
	dialer := &net.Dialer{Timeout: callTimeout}
	transport := &http.Transport{DialContext: dialer.DialContext, MaxIdleConnsPerHost: 8, IdleConnTimeout: 2 * time.Second}
	return &client{address, make(chan nothing, poolSize), http.Client{Transport: transport, Timeout: callTimeout}}
}

func (c *client) release() { <-c.slots }

func (c *client) call(method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(context.Background(), method, "http://"+c.address+path, &body)
	if err != nil {
		return err
	}
	select {
	case c.slots <- nothing{}:
	case <-time.After(300 * time.Millisecond):
		return errors.New("no free connection")
	}
	response, err := c.http.Do(request)
	if err != nil && bug.Is("pool_leak") {
		return err
	}
	defer c.release()
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return statusError(response.StatusCode)
	}
	return json.NewDecoder(response.Body).Decode(out)
}

// handle serves a function as JSON. After an error, the outcome is unknown to the caller.
func handle[In, Out any](pattern string, serve func(In) (Out, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if r.Method == http.MethodPost {
			if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
		}
		out, err := serve(in)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		if err := json.NewEncoder(w).Encode(out); err != nil {
			log.Printf("respond: %v", err)
		}
	})
}

// handleLocked serves a function under a lock. It sheds load while too many requests wait.
func handleLocked[In, Out any](pattern string, lock *sync.Mutex, serve func(In) Out) {
	waiting := make(chan nothing, 2*poolSize)
	handle(pattern, func(in In) (out Out, err error) {
		select {
		case waiting <- nothing{}:
		default:
			return out, errors.New("overloaded")
		}
		lock.Lock()
		defer lock.Unlock()
		<-waiting
		return serve(in), nil
	})
}
