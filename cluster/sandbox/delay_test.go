//go:build integration

package sandbox_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
)

// burst is the number of pings sent at a time. A socket can hold far more.
const burst = 5

// pong holds the times from a ping to its answer.
type pong struct {
	oneWay    time.Duration // until the answer reached the node's interface, where packets to the node are not delayed yet
	roundTrip time.Duration // until this process read the answer, which takes longer on a busy machine
}

// ping sends ICMP echo requests to a node, a few at a time. The kernel answers them. It returns the answers that arrive in
// time.
func (n *testNetwork) ping(t *testing.T, from, to, count int, interval, timeout time.Duration) []pong {
	t.Helper()
	conn := n.icmpSocket(t, from)
	defer conn.Close()
	n.pings++
	id := n.pings
	sent := make([]time.Time, count)
	pongs := make(chan []pong)
	go func() {
		var all []pong
		packet, control := make([]byte, 128), make([]byte, 128)
		for len(all) < count {
			size, controlSize, _, _, err := conn.ReadMsgIP(packet, control)
			if err != nil {
				if !errors.Is(err, os.ErrDeadlineExceeded) {
					t.Error(err)
				}
				break
			}
			answer := packet[4*(packet[0]&15) : size] // after the IP header
			if answer[0] != echoReply || binary.BigEndian.Uint16(answer[4:]) != id {
				continue
			}
			start := sent[binary.BigEndian.Uint16(answer[6:])]
			all = append(all, pong{arrival(t, control[:controlSize]).Sub(start), time.Since(start)})
		}
		pongs <- all
	}()
	address := &net.IPAddr{IP: net.ParseIP(n.Address(to))}
	for i := range count {
		request := echoRequest(id, uint16(i))
		sent[i] = time.Now()
		if _, err := conn.WriteToIP(request, address); err != nil && !errors.Is(err, unix.EPERM) { // a cut at the sender
			t.Errorf("send ping %d: %v", i, err)
		}
		if i%burst == 0 {
			time.Sleep(burst * interval)
		}
	}
	conn.SetReadDeadline(time.Now().Add(timeout))
	return <-pongs
}

// icmpSocket opens a socket in the namespace of a node, or at the clients for node -1.
func (n *testNetwork) icmpSocket(t *testing.T, node int) *net.IPConn {
	t.Helper()
	var conn *net.IPConn
	open := func() (err error) {
		conn, err = net.ListenIP("ip4:icmp", nil)
		return err
	}
	var err error
	if node < 0 {
		err = open()
	} else {
		err = n.Do(t.Context(), node, open)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.SetReadBuffer(4 << 20); err != nil { // for the answers that arrive while the reader waits for a CPU
		t.Fatal(err)
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1) })
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

const echoReply = 0

func echoRequest(id, number uint16) []byte {
	const kind = 8 << 8
	sum := uint32(kind) + uint32(id) + uint32(number)
	sum = sum>>16 + sum&0xffff
	sum += sum >> 16
	var request []byte
	for _, word := range []uint16{kind, ^uint16(sum), id, number} {
		request = binary.BigEndian.AppendUint16(request, word)
	}
	return request
}

// arrival returns when the kernel received a packet.
func arrival(t *testing.T, control []byte) time.Time {
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil || len(messages) != 1 || len(messages[0].Data) != 16 {
		t.Errorf("no arrival time: %v, %v", messages, err)
		return time.Time{}
	}
	data := messages[0].Data
	return time.Unix(int64(binary.NativeEndian.Uint64(data)), int64(binary.NativeEndian.Uint64(data[8:])))
}

// wantDelay checks the median delay of the way there, and the fastest round trip. Steal time on a virtual machine delays
// even real-time threads. So it measures again if the result is too long and the steal time was high.
func wantDelay(t *testing.T, what string, ping func() []pong, oneWay, roundTrip time.Duration) {
	t.Helper()
	tolerance := func(want time.Duration) time.Duration { return max(want/10, 2*time.Millisecond) }
	for deadline := time.Now().Add(30 * time.Second); ; {
		stolenShare := watchSteal(t)
		pongs := ping()
		stolen := stolenShare()
		if len(pongs) == 0 {
			t.Errorf("%s: no answer", what)
			return
		}
		slices.SortFunc(pongs, func(a, b pong) int { return cmp.Compare(a.oneWay, b.oneWay) })
		median := pongs[len(pongs)/2].oneWay
		fastest := slices.MinFunc(pongs, func(a, b pong) int { return cmp.Compare(a.roundTrip, b.roundTrip) }).roundTrip
		t.Logf("%s: %d answers; one way %v; fastest round trip %v; steal time %.0f %%", what, len(pongs), median, fastest, 100*stolen)
		isLate := median > oneWay+tolerance(oneWay) || fastest > roundTrip+tolerance(roundTrip)
		if isLate && stolen > 0.1 && time.Now().Before(deadline) {
			continue
		}
		for _, d := range []struct{ got, want time.Duration }{{median, oneWay}, {fastest, roundTrip}} {
			if (d.got - d.want).Abs() > tolerance(d.want) {
				t.Errorf("%s: delay %v, want %v ± %v", what, d.got, d.want, tolerance(d.want))
			}
		}
		return
	}
}

// watchSteal starts to measure steal time. The returned function reports it as a share of all CPU time, from 0 to 1.
func watchSteal(t *testing.T) func() float64 {
	t.Helper()
	stolenSeconds := func() float64 {
		times, err := cpu.Times(false)
		if err != nil || len(times) == 0 {
			t.Fatalf("read the steal time: %v", err)
		}
		return times[0].Steal
	}
	start, before := time.Now(), stolenSeconds()
	return func() float64 {
		return (stolenSeconds() - before) / time.Since(start).Seconds() / float64(runtime.NumCPU())
	}
}

func impaired(t *testing.T) func(*sandbox.Impairment, error) *sandbox.Impairment {
	return func(i *sandbox.Impairment, err error) *sandbox.Impairment {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return i
	}
}

func TestDelay(t *testing.T) {
	inside(t, func(t *testing.T) {
		const ms = time.Millisecond
		n := build(t, 3)
		ping := func(from, to int) func() []pong {
			return func() []pong { return n.ping(t, from, to, 50, 2*ms, time.Minute) }
		}
		for range 2 { // the second time, the queues exist
			started := time.Now()
			d := impaired(t)(n.Delay(t.Context(), node0Links, 20*ms, 0))
			t.Logf("delayed in %v", time.Since(started))
			wantDelay(t, "20 ms each way", ping(0, 1), 20*ms, 40*ms)
			wantDelay(t, "the other way", ping(1, 0), 20*ms, 40*ms)
			wantDelay(t, "between other nodes", ping(1, 2), 0, 0)
			wantDelay(t, "from a client", ping(-1, 0), 0, 0)
			if packets := dropped(t, d); packets < 100 {
				t.Errorf("delayed %d packets, want at least 100", packets)
			}
			if _, err := n.Delay(t.Context(), node0Links, ms, 0); !errors.Is(err, sandbox.ErrAlreadyImpaired) {
				t.Errorf("delay the same links twice: error = %v", err)
			}
			heal(t, d)
			wantDelay(t, "healed", ping(0, 1), 0, 0)
		}
		d := impaired(t)(n.Delay(t.Context(), []link{{0, 1}}, 20*ms, 15*ms))
		pongs := n.ping(t, 0, 1, 200, 2*ms, time.Minute)
		byDelay := func(a, b pong) int { return cmp.Compare(a.oneWay, b.oneWay) }
		shortest, longest := slices.MinFunc(pongs, byDelay).oneWay, slices.MaxFunc(pongs, byDelay).oneWay
		t.Logf("20 ± 15 ms: from %v to %v", shortest, longest)
		if shortest < 5*ms || shortest > 10*ms || longest < 30*ms {
			t.Errorf("delays from %v to %v, want 5 ms to 35 ms", shortest, longest)
		}
		heal(t, d)
	})
}

// TestHealDeliversDelayedPackets heals while packets are held.
func TestHealDeliversDelayedPackets(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		d := impaired(t)(n.Delay(t.Context(), []link{{0, 1}}, time.Minute, 0))
		healed := make(chan error, 1)
		time.AfterFunc(time.Second, func() { healed <- d.Heal(context.WithoutCancel(t.Context())) })
		pongs := n.ping(t, 0, 1, 100, time.Millisecond, time.Minute)
		if len(pongs) != 100 {
			t.Errorf("%d of 100 pings were answered after the heal", len(pongs))
		}
		longest := slices.MaxFunc(pongs, func(a, b pong) int { return cmp.Compare(a.oneWay, b.oneWay) }).oneWay
		if longest < 20*time.Millisecond {
			t.Errorf("the longest delay was %v, want almost 1 s", longest)
		}
		if err := <-healed; err != nil {
			t.Error(err)
		}
	})
}

func TestLose(t *testing.T) {
	inside(t, func(t *testing.T) {
		const packets = 15_000 // so that 2 % are five standard deviations
		n := build(t, 3)
		for _, probability := range []float64{0.1, 0.5} {
			loss := impaired(t)(n.Lose(t.Context(), []link{{0, 1}}, probability))
			answered := len(n.ping(t, 0, 1, packets, 100*time.Microsecond, time.Second))
			got := float64(packets-answered) / packets
			t.Logf("lost %.2f %% at a probability of %v", 100*got, probability)
			if got < probability-0.02 || got > probability+0.02 {
				t.Errorf("lost %.2f %%, want %v ± 2 %%", 100*got, 100*probability)
			}
			if counted := dropped(t, loss); counted != uint64(packets-answered) {
				t.Errorf("%d pings were not answered, but %d packets counted as dropped", packets-answered, counted)
			}
			heal(t, loss)
			if answered := len(n.ping(t, 0, 1, 500, 100*time.Microsecond, time.Minute)); answered != 500 {
				t.Errorf("%d of 500 pings were answered after the heal", answered)
			}
		}
	})
}

// TestImpairmentsOverlap delays and loses packets on the same links, and then cuts them, too.
func TestImpairmentsOverlap(t *testing.T) {
	inside(t, func(t *testing.T) {
		const ms = time.Millisecond
		n := build(t, 3)
		check := func(what string, lost [2]int, oneWay, roundTrip time.Duration) {
			t.Helper()
			const packets = 1000
			ping := func() []pong {
				pongs := n.ping(t, 0, 1, packets, 200*time.Microsecond, time.Second)
				if got := packets - len(pongs); got < lost[0] || got > lost[1] {
					t.Errorf("%s: lost %d of %d pings, want %v", what, got, packets, lost)
				}
				return pongs
			}
			if lost[0] < packets {
				wantDelay(t, what, ping, oneWay, roundTrip)
			} else {
				ping()
			}
		}
		links := []link{{0, 1}, {1, 0}}
		delay := impaired(t)(n.Delay(t.Context(), links, 20*ms, 0))
		loss := impaired(t)(n.Lose(t.Context(), []link{{0, 1}}, 0.3))
		check("delay and loss", [2]int{200, 400}, 20*ms, 40*ms)
		c := cut(t, n, links...)
		check("delay, loss and cut", [2]int{1000, 1000}, 0, 0)
		heal(t, c)
		check("delay and loss again", [2]int{200, 400}, 20*ms, 40*ms)
		heal(t, delay)
		check("loss", [2]int{200, 400}, 0, 0)
		heal(t, loss)
		check("healed", [2]int{0, 0}, 0, 0)
	})
}
