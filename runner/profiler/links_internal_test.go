package profiler

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/metrics/profile"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func packet(protocol byte, from, to string, flags byte, data string) []byte {
	source, destination := netip.MustParseAddrPort(from), netip.MustParseAddrPort(to)
	p := make([]byte, 40)
	p[0] = 0x45
	p[9] = protocol
	copy(p[12:], source.Addr().AsSlice())
	copy(p[16:], destination.Addr().AsSlice())
	binary.BigEndian.PutUint16(p[20:], source.Port())
	binary.BigEndian.PutUint16(p[22:], destination.Port())
	p[32] = 0x50
	p[33] = flags
	return append(p, data...)
}

func TestLinksPointFromTheCallerToTheServer(t *testing.T) {
	const tcp, udp, syn, ack = 6, 17, 0x02, 0x10
	s := newSniffer()
	s.roles = map[netip.Addr]string{netip.MustParseAddr("10.0.0.1"): "web", netip.MustParseAddr("10.0.0.2"): "db"}
	for _, p := range [][]byte{
		packet(tcp, "10.0.0.1:40000", "10.0.0.2:80", syn, ""),
		packet(tcp, "10.0.0.2:80", "10.0.0.1:40000", syn|ack, ""),
		packet(tcp, "10.0.0.1:40000", "10.0.0.2:80", ack, "POST /rows HTTP/1.1"),
		packet(tcp, "10.0.0.2:80", "10.0.0.1:40000", ack, "HTTP/1.1 200 OK"),
		packet(tcp, "10.0.0.1:40001", "10.0.0.2:81", syn, ""),
		packet(tcp, "10.0.0.2:81", "10.0.0.1:40001", ack, "only the server sends"),
		packet(tcp, "10.0.0.1:40002", "10.0.0.2:82", syn, ""), // it is refused
		packet(tcp, "10.0.0.9:40000", "10.0.0.2:80", ack, "GET /from-a-client"),
		packet(udp, "10.0.0.2:53", "10.0.0.1:53", 0, ""),
		packet(tcp, "10.0.0.1:40000", "10.0.0.2:80", ack, "")[:25],
		{0x60},
	} {
		s.addPacket(p)
	}
	want := []profile.Link{
		{From: "db", To: "web", Protocol: profile.UDP},
		{From: "web", To: "db", Port: 80, Protocol: profile.HTTP},
		{From: "web", To: "db", Port: 81, Protocol: profile.TCP},
	}
	if got := s.stop(); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}
