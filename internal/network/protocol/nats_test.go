package protocol_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func afterConnect(steps ...step) []step {
	return slices.Concat([]step{
		pushed("INFO {}\r\n"), request("CONNECT", `CONNECT {"pass": "secret", "verbose": false}`+"\r\n"), sent("PING\r\n"), reply(1, "PONG\r\n"),
	}, steps)
}

func natsScripts() scripts {
	return scripts{
		"flush and heartbeat": afterConnect(
			sent("PING\r\n"), request("PUB orders", "pub orders 6\r\nPING\r\n\r\n"), request("PING after PUB orders", "PING\r\n"),
			pushed("PING\r\nPONG\r\nMSG orders 1 6\r\nPONG\r\n\r\n"), reply(3, "PONG\r\n"), sent("PONG\r\n")),
		"replies": afterConnect(
			request("SUB _INBOX.*", "SUB _INBOX.x.* 1\r\n"), request("PUB orders", "PUB orders _INBOX.x.1 0\r\n\r\n"),
			request("PUB mails", "HPUB mails _INBOX.x.2 2 2\r\nhh\r\n"),
			reply(4, "HMSG _INBOX.x.2 1 2 2\r\nhh\r\n"), reply(3, "MSG _INBOX.x.1 1 2\r\n{}\r\n"), pushed("MSG _INBOX.x.1 1 0\r\n\r\n")),
		"pull": afterConnect(
			request("JS.CONSUMER.MSG.NEXT JOBS", "PUB $JS.API.CONSUMER.MSG.NEXT.JOBS.w in 1\r\n1\r\n"), pushed("HMSG in 1 12 12\r\nNATS/1.0 100\r\n"),
			request("NAK JOBS", "PUB $JS.ACK.JOBS.w.1.2.3.4.5 4\r\n-NAK\r\n"), request("ACK JOBS", "PUB $JS.ACK._.h.JOBS.w.1.2.3.4.5 0\r\n\r\n")),
		"verbose": {
			pushed("INFO {}\r\n"), request("CONNECT", "CONNECT {}\r\n"), request("PUB jobs", "PUB jobs in 0\r\n\r\n"), request("SUB jobs.*", "SUB jobs.> 1\r\n"),
			reply(1, "+OK\r\n"), pushed("+OK\r\n"), reply(3, "-ERR 'no'\r\n"), reply(2, "MSG in 1 0\r\n\r\n"),
		},
	}
}

func TestSubjectsLoseTheirValues(t *testing.T) {
	publish := func(subject string) protocol.Request {
		return lastRequest(t, afterConnect(sent("PUB "+subject+" 0\r\n\r\n"))...)
	}
	for subject, want := range map[string]string{
		"orders.17.paid": "orders.*.paid", "users.alice.login": "users.*.login", "mail.john.doe@example.com": "*", "$KV.plans.gold": "KV.plans.*",
		"user.created": "user.created", "user.fred": "user.*",
	} {
		if r := publish(subject); r.Name != "PUB "+want || !r.Matches("PUB "+subject) || !r.IsOneWay {
			t.Errorf("%s: got %+v", subject, r)
		}
	}
	var catalog protocol.Catalog
	for city := range strings.FieldsSeq("oslo rome paris lima bern riga kyiv doha baku") {
		catalog.Add(publish("weather." + city + ".rain"))
	}
	if got := catalog.Entries(); len(got) != 1 || got[0].Name != "PUB weather.*.rain" {
		t.Errorf("got %+v", got)
	}
}
