package protocol_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/internal/network/protocol"
)

// A step is some data of one direction, and the report that it must cause.
type step struct {
	isServer bool
	data     string
	report   string
}

func request(name, data string) step { return step{data: data, report: name} }
func sent(data string) step          { return step{data: data} }
func pushed(data string) step        { return step{isServer: true, data: data} }
func part(id int, data string) step  { return step{true, data, fmt.Sprint("part of ", id)} }
func reply(id int, data string) step { return step{true, data, fmt.Sprint("end of ", id)} }

type scripts map[string][]step

func allScripts() map[string]scripts {
	return map[string]scripts{
		protocol.HTTP: httpScripts(), protocol.GRPC: grpcScripts(), protocol.PostgreSQL: postgresScripts(),
		protocol.MySQL: mysqlScripts(), protocol.Redis: redisScripts(), protocol.Unknown: exchangeScripts(),
		protocol.AMQP: amqpScripts(), protocol.Kafka: kafkaScripts(), protocol.NATS: natsScripts(), protocol.MongoDB: mongoScripts(),
		protocol.SMTP: smtpScripts(),
	}
}

var validName = regexp.MustCompile(`^[\w./:*-]+( [\w./:*-]+)*$`)

// report has its positions in the data of all steps. A request has no end.
type report struct {
	Text       string
	Start, End int
}

// play joins the neighbouring steps of a direction, splits them into chunks, and checks the promises that hold for any data.
func play(t *testing.T, steps []step, chunkSize int) (reports []report, requests []protocol.Request) {
	t.Helper()
	conversation := new(protocol.Topics).NewConversation()
	isOpen := map[int]bool{}
	position := 0
	for len(steps) > 0 {
		var data []byte
		isServer := steps[0].isServer
		for ; len(steps) > 0 && steps[0].isServer == isServer; steps = steps[1:] {
			data = append(data, steps[0].data...)
		}
		for _, chunk := range split(data, chunkSize, position == 0 && !isServer) {
			before := string(chunk)
			least := 0
			if isServer {
				for _, r := range conversation.FromServer(chunk) {
					if !isOpen[r.ID] || r.Start < least || r.End <= r.Start || r.End > len(chunk) {
						t.Fatalf("invalid response %+v in %q", r, chunk)
					}
					least = r.End
					isOpen[r.ID] = !r.IsComplete
					text := part(r.ID, "").report
					if r.IsComplete {
						text = reply(r.ID, "").report
					}
					reports = append(reports, report{text, position + r.Start, position + r.End})
				}
			} else {
				for _, r := range conversation.FromClient(chunk) {
					requests = append(requests, r)
					if r.ID != len(requests) || r.Offset < least || r.Offset >= len(chunk) || len(r.Name) > 100 || !validName.MatchString(r.Name) {
						t.Fatalf("invalid request %+v in %q", r, chunk)
					}
					least = r.Offset + 1
					isOpen[r.ID] = true
					reports = append(reports, report{Text: r.Name, Start: position + r.Offset})
				}
			}
			if string(chunk) != before {
				t.Fatalf("%q became %q", before, chunk)
			}
			clear(chunk) // a proxy uses its buffer again
			position += len(chunk)
		}
	}
	return reports, requests
}

const whole = 1 << 30

func withoutParts(reports []report) []report {
	return slices.DeleteFunc(reports, func(r report) bool { return strings.HasPrefix(r.Text, "part of") })
}

func checkScript(t *testing.T, steps []step, chunkSizes ...int) []protocol.Request {
	t.Helper()
	var want, bounds []report
	position := 0
	for _, s := range steps {
		r := report{s.report, position, position + len(s.data)}
		position = r.End
		if s.report == "" {
			continue
		}
		bounds = append(bounds, r)
		if !s.isServer {
			r.End = 0
		}
		want = append(want, r)
	}
	got, requests := play(t, steps, whole)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("reports (-want +got):\n%s", diff)
	}
	bounds = withoutParts(bounds)
	for _, size := range chunkSizes {
		got, _ = play(t, steps, size)
		isWithin := func(r, bound report) bool {
			return r.Text == bound.Text && bound.Start <= r.Start && r.Start < bound.End
		}
		if got = withoutParts(got); !slices.EqualFunc(got, bounds, isWithin) {
			t.Fatalf("in chunks of %d: got %v, want them within %v", size, got, bounds)
		}
	}
	return requests
}

func TestConversations(t *testing.T) {
	for kind, scripts := range allScripts() {
		for name, steps := range scripts {
			t.Run(kind+"/"+name, func(t *testing.T) {
				if got := checkScript(t, steps, 1, 2, 3, 7, 64)[0].Protocol; got != kind {
					t.Errorf("the protocol is %s", got)
				}
			})
		}
	}
}

// FuzzConversation checks the promises of play, and that chunking changes neither the requests nor which responses end.
func FuzzConversation(f *testing.F) {
	const turn = "\xaa\xbb" // changes the direction
	for _, scripts := range allScripts() {
		for _, steps := range scripts {
			var text strings.Builder
			isServer := false
			for _, s := range steps {
				if s.isServer != isServer {
					text.WriteString(turn)
				}
				isServer = s.isServer
				text.WriteString(s.data)
			}
			f.Add(text.String(), uint8(0))
		}
	}
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		var steps []step
		for i, data := range strings.Split(text, turn) {
			steps = append(steps, step{isServer: i%2 == 1, data: data})
		}
		want, _ := play(t, steps, whole)
		got, requests := play(t, steps, int(size)+1)
		got, want = withoutParts(got), withoutParts(want)
		if !slices.EqualFunc(got, want, func(a, b report) bool { return a.Text == b.Text }) {
			t.Fatalf("in chunks: %v\nwhole: %v", got, want)
		}
		var catalog protocol.Catalog
		for _, r := range requests {
			catalog.Add(r)
			if stored := catalog.Name(r.Name); !protocol.Matches(stored, r.Name) {
				t.Fatalf("%q does not match %q", stored, r.Name)
			}
		}
	})
}

func TestTooManyPendingRequestsFallBack(t *testing.T) {
	for _, steps := range [][]step{
		{sent("GET / HTTP/1.1\r\n\r\n")},
		{sent(command("PING"))},
		afterStartup(sent(query(""))),
		afterLogin(0, sent(packet(0, "\x0e"))),
	} {
		steps = append(steps, slices.Repeat(steps[len(steps)-1:], 20000)...)
		if got := lastRequest(t, steps...); got.Name != "later exchange" {
			t.Errorf("the last request is %+v", got)
		}
	}
}

func lastRequest(t *testing.T, steps ...step) protocol.Request {
	t.Helper()
	_, requests := play(t, steps, whole)
	return requests[len(requests)-1]
}

func BenchmarkRoundTrip(b *testing.B) {
	const insert = "INSERT INTO credits (customer, amount) VALUES ('c17', 100)"
	for name, steps := range (scripts{
		"http":     {sent("PUT /invoices/17 HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}"), pushed(httpOK)},
		"postgres": afterStartup(sent(query(insert)), pushed(messages("CZ"))),
		"mysql":    afterLogin(0, sent(packet(0, "\x03"+insert)), pushed(okPacket(0))),
		"redis":    {sent(command("LPUSH rq:queue:default 17")), pushed(":1\r\n")},
	}) {
		b.Run(name, func(b *testing.B) {
			var conversation protocol.Conversation
			var catalog protocol.Catalog
			for b.Loop() {
				for _, s := range steps {
					if s.isServer {
						conversation.FromServer([]byte(s.data))
					} else {
						catalog.Add(conversation.FromClient([]byte(s.data))[0])
					}
				}
				steps = steps[len(steps)-2:]
			}
		})
	}
}
