package proxy_test

import (
	"errors"
	"io"
	"net"
	"net/smtp"
	"net/textproto"
	"strings"
	"sync/atomic"
	"testing"

	"chaosctl/faults/proxy"
)

func serveMail(c *net.TCPConn, mails *atomic.Int32) {
	text := textproto.NewConn(c)
	for text.PrintfLine("220 ready"); ; text.PrintfLine("250 OK") {
		line, err := text.ReadLine()
		if line == "DATA" {
			text.PrintfLine("354 go on")
			if _, err = text.ReadDotBytes(); err == nil {
				mails.Add(1)
			}
		}
		if err != nil {
			return
		}
	}
}

func sendMail(c *smtp.Client) error {
	if err := errors.Join(c.Mail("a@example.com"), c.Rcpt("b@example.com")); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	io.WriteString(w, strings.Repeat("a line of a long mail\r\n", 20000))
	return w.Close()
}

func TestOutcomesOfAMail(t *testing.T) {
	for name, want := range map[string]struct {
		rule  proxy.Rule
		code  int // 0 if the connection ends
		mails int32
	}{
		"lost request":  {proxy.Rule{Request: "DATA", Outcome: proxy.RequestLost}, 0, 0},
		"lost response": {proxy.Rule{Request: "DATA", Outcome: proxy.ResponseLost}, 0, 1},
		"old name":      {proxy.Rule{Request: "exchange 5", Outcome: proxy.ResponseLost}, 0, 1},
		"temporary":     {proxy.Rule{Request: "DATA", Outcome: proxy.ServerError, Error: "any"}, 451, 0},
		"permanent":     {proxy.Rule{Request: "RCPT TO", Outcome: proxy.ServerError, Error: "permanent"}, 550, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var mails atomic.Int32
			p, dial := relay(t, listen(t, func(c *net.TCPConn) { serveMail(c, &mails) }))
			want.rule.Links = map[proxy.Link]bool{link: true}
			want.rule.Count = 1
			p.Apply(want.rule)
			client, err := smtp.NewClient(connect(t, dial), "mail")
			if err != nil {
				t.Fatal(err)
			}
			err = sendMail(client)
			reply := &textproto.Error{}
			errors.As(err, &reply)
			if err == nil || reply.Code != want.code || mails.Load() != want.mails {
				t.Fatalf("got %v, and the server has %d mails", err, mails.Load())
			}
			if want.code == 0 {
				return
			}
			if err := sendMail(client); err != nil || mails.Load() != 1 {
				t.Errorf("the retry got %v, and the server has %d mails", err, mails.Load())
			}
		})
	}
}
