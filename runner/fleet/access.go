package fleet

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
	"chaosctl/runner"
)

// Environment variables with secrets. Other users of a host can read its command lines.
const (
	PasswordVariable = "CHAOSCTL_ENGINE_PASSWORD"
	TokenVariable    = "CHAOSCTL_ENGINE_TOKEN"
)

// Access says how to reach an engine, as the user wrote it.
type Access struct {
	URL   string `json:"url,omitempty"` // several are separated by commas
	CA    string `json:"ca,omitempty"`  // paths of files
	Cert  string `json:"cert,omitempty"`
	Key   string `json:"key,omitempty"`
	Creds string `json:"creds,omitempty"`
}

// Endpoint is a checked Access. It has the secrets, so it is never printed.
type Endpoint struct {
	Access            // with absolute paths, and a URL without secrets
	Servers  []string `json:"servers"` // URLs without user names
	UseTLS   bool     `json:"use_tls"`
	IsRemote bool     `json:"is_remote"`
	User     string   `json:"user"`
	Password string   `json:"password"`
	Token    string   `json:"token"`
}

func (e Endpoint) String() string { return strings.Join(e.Servers, ",") }

func accessError(flag, format string, args ...any) error {
	return &runner.FieldError{Field: flag, Problem: fmt.Sprintf(format, args...)}
}

// Resolve checks the access and adds the secrets of the environment. Its errors never quote the URL, which may have a password.
func (a Access) Resolve(getenv func(string) string) (Endpoint, error) {
	e := Endpoint{Access: a, UseTLS: a.CA != "" || a.Cert != ""}
	e.Password, e.Token = textfile.Secret(getenv(PasswordVariable)), textfile.Secret(getenv(TokenVariable))
	// A password may have commas, so only those before a scheme separate servers.
	for text := range strings.SplitSeq(regexp.MustCompile(`,\s*(\w+://)`).ReplaceAllString(strings.TrimSpace(a.URL), "\x00$1"), "\x00") {
		if err := e.addServer(text); err != nil {
			return Endpoint{}, err
		}
	}
	switch e.URL = e.String(); {
	case e.User != "" && e.Password == "": // NATS takes a name without a password for a token
		e.User, e.Token = "", e.User
	case e.User != "":
		e.URL, e.Token = strings.ReplaceAll(e.URL, "://", "://"+url.User(e.User).String()+"@"), ""
	case e.Password != "" && e.Token == "" && a.Creds == "" && a.Cert == "":
		return Endpoint{}, accessError("engine", "%s needs a user name, as in nats://NAME@HOST:4222", PasswordVariable)
	}
	if (a.Cert == "") != (a.Key == "") {
		return Endpoint{}, accessError("engine-cert", "a certificate needs its key: give --engine-cert and --engine-key together")
	}
	if e.IsRemote && !e.hasCredentials() {
		return Endpoint{}, accessError("engine", "%s is not on loopback, so it needs TLS and credentials: give a user and set %s, or use "+
			"--engine-creds or --engine-cert", e, PasswordVariable)
	}
	e.UseTLS = e.UseTLS || e.IsRemote
	var errs []error
	for _, path := range []*string{&e.CA, &e.Cert, &e.Key, &e.Creds} {
		if *path != "" {
			expanded, homeErr := userpath.Expand(*path)
			absolute, err := filepath.Abs(expanded)
			*path, errs = absolute, append(errs, homeErr, err)
		}
	}
	return e, errors.Join(errs...)
}

func (e *Endpoint) addServer(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "nats" && u.Scheme != "tls" || u.Hostname() == "" || strings.Contains(u.Host, ",") ||
		strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return accessError("engine", "it must be a URL such as nats://NAME@HOST:4222 or tls://HOST:4222, or several with commas between them; "+
			"put a password with special characters into %s", PasswordVariable)
	}
	if u.User != nil {
		e.User = u.User.Username()
		if password, ok := u.User.Password(); ok {
			e.Password = password
		}
	}
	e.Servers = append(e.Servers, u.Scheme+"://"+u.Host)
	e.UseTLS, e.IsRemote = e.UseTLS || u.Scheme == "tls", e.IsRemote || !IsLoopback(u.Hostname())
	return nil
}

func (e Endpoint) hasCredentials() bool { return e.User+e.Token+e.Creds+e.Cert != "" }

// IsLoopback reports whether a name or an address stands for this host alone.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
