package mailserver

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/emersion/go-message/mail"
)

// message is a received mail, as an invariant gets it.
type message struct {
	From        string            `json:"from"`
	To          []string          `json:"to"` // of the envelope, so with Cc and Bcc
	Subject     string            `json:"subject"`
	Text        string            `json:"text"`
	HTML        string            `json:"html"`
	Attachments []string          `json:"attachments"` // their names
	Headers     map[string]string `json:"headers"`     // by their names in lower case
}

// newMessage decodes as much as it can. Content that is no mail becomes its text.
func newMessage(from string, to []string, content []byte) message {
	m := message{From: from, To: to, Attachments: []string{}, Headers: map[string]string{}}
	r, _ := mail.CreateReader(bytes.NewReader(content)) // an unknown charset also gives a reader
	if r == nil {
		m.Text = string(content)
		return m
	}
	for field := r.Header.Fields(); field.Next(); {
		text, _ := field.Text() // it stays encoded then
		m.Headers[strings.ToLower(field.Key())] = text
	}
	m.Subject = m.Headers["subject"]
	for part, _ := r.NextPart(); part != nil; part, _ = r.NextPart() {
		m.addPart(part)
	}
	return m
}

func (m *message) addPart(part *mail.Part) {
	contentType := strings.ToLower(cmp.Or(part.Header.Get("Content-Type"), "text/plain"))
	if attachment, isAttachment := part.Header.(*mail.AttachmentHeader); isAttachment {
		name, _ := attachment.Filename() // it may have none
		m.Attachments = append(m.Attachments, name)
		return
	}
	body, _ := io.ReadAll(part.Body) // a broken encoding leaves the start
	switch {
	case strings.HasPrefix(contentType, "text/html"):
		m.HTML += string(body)
	case strings.HasPrefix(contentType, "text/"):
		m.Text += string(body)
	}
}

func (m *message) isTo(address string) bool {
	return slices.ContainsFunc(m.To, func(to string) bool { return strings.EqualFold(to, address) })
}

// mentions matches whole words, so that the key chaos-c1.2 does not find the mail of chaos-c1.23.
func (m *message) mentions(word string) bool {
	text := strings.Join(slices.Concat(m.To, m.Attachments, []string{m.Subject, m.Text, m.HTML}), "\n")
	isLetterOrDigit := func(i int) bool {
		return 0 <= i && i < len(text) && strings.ContainsAny(strings.ToLower(text[i:i+1]), "abcdefghijklmnopqrstuvwxyz0123456789")
	}
	for from := 0; ; from++ {
		offset := strings.Index(text[from:], word)
		if offset < 0 {
			return false
		}
		from += offset
		if !isLetterOrDigit(from-1) && !isLetterOrDigit(from+len(word)) {
			return true
		}
	}
}

// mailbox has the mails in the order of their arrival.
type mailbox struct {
	mu       sync.Mutex
	messages []message
}

func (b *mailbox) add(m message) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, m)
}

func (b *mailbox) all() []message {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.messages
}

// list refuses an unknown parameter, which would otherwise let each mail match.
func (b *mailbox) list(w http.ResponseWriter, r *http.Request) {
	filters := map[string]func(*message, string) bool{"to": (*message).isTo, "contains": (*message).mentions}
	found := append([]message{}, b.all()...)
	for name, values := range r.URL.Query() {
		if filters[name] == nil || slices.Contains(values, "") {
			http.Error(w, "the parameters are to and contains, and each needs a value", http.StatusBadRequest)
			return
		}
		for _, value := range values {
			found = slices.DeleteFunc(found, func(m message) bool { return !filters[name](&m, value) })
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(found) // the client may have gone
}
