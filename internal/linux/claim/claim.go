// Package claim lets one run at a time hold a name. A claim is an abstract socket: it belongs to the host's network, as the ports of nodes
// do, it is the same for all users, and it ends with its process.
package claim

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/user"
	"strconv"
	"sync"
	"syscall"
	"time"
)

const (
	maxHolder     = 200 // bytes
	answerTimeout = time.Second
)

// Holder describes the run of this child process to other users.
func Holder() string {
	name := fmt.Sprint("user ", os.Getuid())
	if account, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		name = account.Username
	}
	host, _ := os.Hostname() // the rest still helps
	return fmt.Sprintf("%s@%s, process %d, since %s", name, host, os.Getppid(), time.Now().UTC().Format(time.RFC3339))
}

// Set holds claims. The zero value is ready for use, and safe for concurrent use.
type Set struct {
	mu      sync.Mutex // guards held
	held    map[string]net.Listener
	serving sync.WaitGroup
}

func socket(name string) string { return fmt.Sprintf("@chaosctl-%.16x", sha256.Sum256([]byte(name))) }

// Take returns an error that names the holder if another set has the name. Without a holder, it only checks.
func (s *Set) Take(ctx context.Context, name, holder string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.held[name] != nil:
		return nil
	case holder == "":
		return check(ctx, name)
	case s.held == nil:
		s.held = map[string]net.Listener{}
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket(name))
	if err != nil {
		return cmp.Or(check(ctx, name), err)
	}
	s.held[name] = listener
	s.serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = io.WriteString(conn, holder) // the other run is refused in any case
			_ = conn.Close()
		}
	})
	return nil
}

func check(ctx context.Context, name string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket(name))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil
	} else if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(answerTimeout))
	holder, _ := io.ReadAll(io.LimitReader(conn, maxHolder)) // it may be suspended
	return fmt.Errorf("another run holds it, %q: wait for its end", cmp.Or(string(holder), "which does not respond"))
}

// Release ends all claims.
func (s *Set) Release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, listener := range s.held {
		_ = listener.Close()
	}
	clear(s.held)
	s.serving.Wait()
}
