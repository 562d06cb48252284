// Package otheruser opens connections as another user of the host. It needs root.
package otheruser

import (
	"context"
	"net"
	"net/http"
	"runtime"

	"golang.org/x/sys/unix"
)

// uid has no account, and no server of a test runs as it.
const uid = 65533

// Dial is net.Dialer.DialContext for an IP address. A socket belongs to the file-system user of the thread that creates it.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := unix.SetfsuidRetUid(uid)
	if err != nil {
		return nil, err
	}
	defer unix.Setfsuid(own) //nolint:errcheck // the call reports no error
	return new(net.Dialer).DialContext(ctx, network, address)
}

// Client returns an HTTP client that uses Dial.
func Client() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: Dial, DisableKeepAlives: true}}
}
