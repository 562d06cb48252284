package mailserver

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/smtp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// start returns the address for SMTP, and the URL of the mails.
func start(t *testing.T, offersTLS bool) (address, url string) {
	var listeners []net.Listener
	for range 2 {
		l, err := listen(t.Context(), "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listeners = append(listeners, l)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- serve(ctx, listeners[0], listeners[1], offersTLS) }()
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return listeners[0].Addr().String(), "http://" + listeners[1].Addr().String() + "/messages"
}

func ask(t *testing.T, url string) (found []message, status int) {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	json.NewDecoder(response.Body).Decode(&found)
	return found, response.StatusCode
}

// promptedLogin is the mechanism LOGIN, which net/smtp lacks.
type promptedLogin struct{}

func (promptedLogin) Start(*smtp.ServerInfo) (string, []byte, error) { return "LOGIN", nil, nil }

func (promptedLogin) Next(_ []byte, hasMore bool) ([]byte, error) {
	if hasMore {
		return []byte("made-up"), nil
	}
	return nil, nil
}

func TestEachLoginWorksAndFiltersMatchWholeWords(t *testing.T) {
	t.Parallel()
	address, url := start(t, false)
	for key, login := range map[string]smtp.Auth{
		"chaos-c1.2": nil, "chaos-c1.23": smtp.PlainAuth("", "a", "b", "127.0.0.1"), "chaos-c1.3": smtp.CRAMMD5Auth("a", "b"), "chaos-c1.4": promptedLogin{},
	} {
		if err := smtp.SendMail(address, login, "shop@example.com", []string{key + "@example.com"}, []byte("no header")); err != nil {
			t.Errorf("%T: %v", login, err)
		}
	}
	for query, want := range map[string]int{"": 4, "?contains=chaos-c1.2": 1, "?to=CHAOS-c1.23@example.com": 1, "?contains=header&to=nobody": 0} {
		if found, _ := ask(t, url+query); found == nil || len(found) != want {
			t.Errorf("%q finds %+v, want %d mails", query, found, want)
		}
	}
	if _, status := ask(t, url+"?recipient=x"); status != http.StatusBadRequest {
		t.Errorf("an unknown parameter gets the status %d", status)
	}
}

func TestLoginAfterSTARTTLS(t *testing.T) {
	t.Parallel()
	address, _ := start(t, true)
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	c, err := smtp.NewClient(conn, domain) // PlainAuth needs TLS with any name but localhost
	if err == nil {
		err = errors.Join(c.StartTLS(&tls.Config{InsecureSkipVerify: true}), c.Auth(smtp.PlainAuth("", "a", "b", domain)), c.Quit())
	}
	if err != nil {
		t.Error(err)
	}
}

func TestMailIsDecoded(t *testing.T) {
	t.Parallel()
	content := strings.Join([]string{
		"Subject: =?utf-8?q?Gr=C3=BC=C3=9Fe?=", "Content-Type: multipart/mixed; boundary=b", "",
		"--b", "Content-Type: text/plain", "Content-Transfer-Encoding: base64", "", "aGVsbG8=",
		"--b", "Content-Type: text/html", "Content-Transfer-Encoding: quoted-printable", "", "<a href=3Dx>",
		"--b", "Content-Disposition: attachment; filename=receipt.pdf", "", "%PDF",
		"--b--", "",
	}, "\r\n")
	got := newMessage("a", []string{"b"}, []byte(content))
	want := message{
		From: "a", To: []string{"b"}, Subject: "Grüße", Text: "hello", HTML: "<a href=x>", Attachments: []string{"receipt.pdf"},
		Headers: map[string]string{"subject": "Grüße", "content-type": "multipart/mixed; boundary=b"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if plain := newMessage("a", nil, []byte("Subject: x\r\n\r\nhello")); plain.Text != "hello" {
		t.Errorf("a mail without a type is %+v", plain)
	}
}
