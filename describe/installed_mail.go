package describe

import (
	"cmp"
	"os"

	"chaosctl/cluster/systems/mailserver"
)

const (
	// mailboxPort names the port at which a mail server lists its mails. Requests with "at" go there by default.
	mailboxPort = "mailbox"
	// startTLSSetting is off by default. Many clients take the offer, and then refuse the certificate wherever no proxy replaces it.
	startTLSSetting = "starttls"
)

// completeMail makes the role of a mail server external. So no fault can take the mails that it has accepted.
func (r *role) completeMail(m *mistakes, path string) {
	const defaultMailboxPort = 8025
	if r.System != smtpSystem {
		return
	}
	if !r.External {
		m.forbid(path+".external", "the mail server stands for a third party: remove the key, or start your own server with command")
	}
	for name := range r.Settings {
		if name != startTLSSetting {
			m.add(path+".settings."+name, "the mail server has only the setting starttls: remove it")
		}
	}
	r.External = true
	if r.Ports == nil {
		r.Ports = map[string]int{}
	}
	if _, isGiven := r.Ports[mailboxPort]; !isGiven {
		r.Ports[mailboxPort] = defaultMailboxPort
	}
}

// mailNode is postgresNode for the mail server, which is a part of this program.
func mailNode(settings map[string]string, ports map[string]int) (n Node, missing error) {
	const (
		port       = 1025
		smtpSocket = "smtp.sock"
		httpSocket = "http.sock"
		addresses  = "{{if .SharesHost}}" + smtpSocket + "{{else}}{{.Address}}{{end}} " +
			"{{if .SharesHost}}" + httpSocket + "{{else}}{{.Host}}:{{.Ports." + mailboxPort + "}}{{end}}"
	)
	self, missing := os.Executable()
	return Node{
		Port: port, privacy: privacy{socket: smtpSocket, otherSockets: map[int]string{ports[mailboxPort]: httpSocket}},
		Command: literal(self) + " " + mailserver.Program().Name + " " + addresses + " " + quoted([]string{cmp.Or(settings[startTLSSetting], "false")}),
	}, missing
}

// aimAtMailbox gives an HTTP request to a mail server its defaults.
func aimAtMailbox(roles map[string]*role, o Operation) Operation {
	if r := roles[o.At]; r != nil && r.System == smtpSystem && o.Request != "" && o.Port == "" {
		o.Port = mailboxPort
		o.TLS = new(false)
	}
	return o
}
