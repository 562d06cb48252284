package redirect_test

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"chaosctl/internal/network/redirect"
)

func TestDialRepeatsOnlyAfterTimeouts(t *testing.T) {
	t.Parallel()
	results := []error{syscall.ETIMEDOUT, syscall.ETIMEDOUT, syscall.ECONNREFUSED, syscall.EINVAL}
	dialer := net.Dialer{Control: func(string, string, syscall.RawConn) (err error) { // it fails before a packet is sent
		err, results = results[0], results[1:]
		return err
	}}
	if _, err := redirect.Dial(t.Context(), dialer, netip.MustParseAddrPort("127.0.0.1:0")); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v, want the refusal", err)
	}
}
