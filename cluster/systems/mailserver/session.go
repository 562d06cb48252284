package mailserver

import (
	"io"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

const cramMD5 = "CRAM-MD5"

// session is one connection of SMTP.
type session struct {
	box  *mailbox
	from string
	to   []string
}

var _ smtp.AuthSession = (*session)(nil)

func (s *session) AuthMechanisms() []string { return []string{sasl.Plain, sasl.Login, cramMD5} }

func (s *session) Auth(mechanism string) (sasl.Server, error) {
	switch mechanism {
	case sasl.Plain:
		return &anyLogin{prompts: []string{""}}, nil
	case sasl.Login:
		return &anyLogin{prompts: []string{"Username:", "Password:"}}, nil
	case cramMD5:
		return &anyLogin{prompts: []string{"<1.1@" + domain + ">"}}, nil
	}
	return nil, smtp.ErrAuthUnknownMechanism
}

func (s *session) Mail(from string, _ *smtp.MailOptions) error {
	s.from = from
	return nil
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = append(s.to, to)
	return nil
}

// Data keeps a mail before the client gets its confirmation, and only if its last line has arrived.
func (s *session) Data(r io.Reader) error {
	content, err := io.ReadAll(r)
	if err == nil {
		s.box.add(newMessage(s.from, s.to, content))
	}
	return err
}

func (s *session) Reset() { *s = session{box: s.box} }

func (s *session) Logout() error { return nil }

// anyLogin accepts a client that has responded to each prompt. It keeps no credential.
type anyLogin struct {
	prompts   []string
	responses int
}

// Next gets nil first, unless the client has sent its first response without a prompt.
func (l *anyLogin) Next(response []byte) (prompt []byte, isDone bool, err error) {
	if response != nil {
		l.responses++
	}
	if l.responses == len(l.prompts) {
		return nil, true, nil
	}
	return []byte(l.prompts[l.responses]), false, nil
}
