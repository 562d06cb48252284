package protocol_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

const smtpOK = "250 OK\r\n"

func afterEHLO(steps ...step) []step {
	return append([]step{
		pushed("220-mail\r\n220 ready\r\n"), request("EHLO", "ehlo shop\r\n"), reply(1, "250-mail\r\n250-PIPELINING\r\n250 CHUNKING\r\n"),
	}, steps...)
}

func smtpScripts() scripts {
	from := request("MAIL FROM", "mail FROM:<a@example.com>\r\n")
	to := request("RCPT TO", "RCPT TO:<b@example.com>\r\n")
	data := request("DATA", "DATA\r\n")
	quit := request("QUIT", "QUIT\r\n")
	return scripts{
		"pipeline": afterEHLO(
			from, to, data, reply(2, smtpOK), reply(3, "250\r\n"), pushed("354 go on\r\n"),
			sent("QUIT\r\n..\r\n\r\n.\r\n"), quit, reply(4, smtpOK), reply(5, "221 bye\r\n"),
		),
		"no recipients": afterEHLO(from, data, reply(2, smtpOK), reply(3, "554 no recipients\r\n"), quit),
		"chunks": afterEHLO(
			request("BDAT", "BDAT 6\r\nQUIT\r\n"), request("BDAT LAST", "BDAT 0 LAST\r\n"), quit, reply(2, smtpOK), reply(3, smtpOK),
		),
		"login": afterEHLO(
			request("AUTH", "AUTH LOGIN\r\n"), pushed("334 VXNlcg==\r\n"), sent("DATA\r\n"), pushed("334 UGFzcw==\r\n"), sent("c2VjcmV0\r\n"),
			reply(2, "535 wrong\r\n"), request("AUTH", "AUTH PLAIN c2VjcmV0\r\n"), from, request("command", "c2VjcmV0\r\n"),
		),
		"STARTTLS": afterEHLO(
			request("STARTTLS", "STARTTLS\r\n"), reply(2, "454 not now\r\n"),
			request("STARTTLS", "STARTTLS\r\n"), reply(3, "220 go on\r\n"), request("exchange 4", record(22)),
		),
		"timeout": afterEHLO(pushed("421 idle\r\n"), quit),
	}
}

func TestOtherProtocolsMayGreetLikeSMTP(t *testing.T) {
	checkScript(t, []step{pushed("220 FTP\r\n"), request("exchange 1", "USER a\r\n"), reply(1, "331 password\r\n")}, 1)
}

func TestErrorsOfSMTP(t *testing.T) {
	recipient := afterEHLO(sent("MAIL FROM:<a>\r\nRCPT TO:<b>\r\n"))
	for name, s := range map[string]substitution{
		"sender":    {afterEHLO(sent("MAIL FROM:<a>\r\n")), "RSET", "250-a\r\n250 b\r\n", "451 4.3.0 ", false},
		"recipient": {recipient, "NOOP", smtpOK + smtpOK, smtpOK + "450 4.2.0 ", false},
		"closing":   {recipient, "NOOP", smtpOK + "421 bye\r\n", "421 bye", true},
	} {
		t.Run(name, func(t *testing.T) { s.check(t) })
	}
}

func TestServerDoesNotGetARefusedMail(t *testing.T) {
	for _, want := range []struct{ command, content, toServer, toClient string }{
		{"DATA\r\n", "DATA\r\n..\r\n.\r\n", "RSET\r\nNOOP\r\nQUIT\r\n", "354 End data with <CR><LF>.<CR><LF>\r\n554 5.7.1 Message rejected\r\n"},
		{"BDAT 5 LAST\r\n", "\r\n.\r\n", "RSET\r\nQUIT\r\n", "554 5.7.1 Message rejected\r\n" + smtpOK},
	} {
		for _, size := range []int{1, whole} {
			c, r, data := follow(afterEHLO(sent(want.command)))
			replaced, _ := c.Substitute(r, "permanent", data)
			toServer := c.ToServer(replaced.StandIn)
			first, _, settled := c.ToClient([]byte(smtpOK))
			for chunk := range slices.Chunk([]byte(want.content+"QUIT\r\n"), size) {
				c.FromClient(chunk)
				toServer = append(toServer, c.ToServer(chunk)...)
			}
			second, _, more := c.ToClient([]byte(smtpOK))
			if string(toServer) != want.toServer || string(first)+string(second) != want.toClient {
				t.Errorf("%q: the server gets %q, and the client %q and %q", want.command, toServer, first, second)
			}
			if settled = append(settled, more...); !slices.Equal(settled, []protocol.Settlement{{ID: r.ID, IsRaised: true}}) {
				t.Errorf("%q: settled %v", want.command, settled)
			}
		}
	}
}

func TestSearchGetsNoPermanentError(t *testing.T) {
	_, r, _ := follow(afterEHLO(sent("DATA\r\n")))
	var catalog protocol.Catalog
	catalog.Add(r)
	if got := strings.Join(catalog.Entries()[0].Errors.Names(), " "); got != "temporary" || !r.CanGet("permanent") {
		t.Errorf("the catalog lists %q", got)
	}
}
