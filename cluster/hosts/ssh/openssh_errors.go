package ssh

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// explain returns the reason for a failed login, in the words of the built-in client where it has some.
func (o *openSSH) explain(stderr []string) error {
	last := len(o.hops) - 1
	var jumpLogs string
	for i, jump := range o.hops[:last] {
		output, _ := os.ReadFile(jump.log) // without it, the last hop has a reason too
		log := o.files.restoreNames(string(output))
		if strings.Contains(log, "stdio forwarding failed") {
			return fmt.Errorf("cannot connect to %s: the jump host %s does not reach it, or forbids forwarding", o.hops[i+1].address(), jump.alias)
		}
		if err := jump.diagnose(log); err != nil {
			return jumpError(jump.alias, err)
		}
		jumpLogs += log
	}
	h, log := o.hops[last], o.files.restoreNames(strings.Join(stderr, "\n"))
	if err := h.diagnose(log); err != nil {
		return err
	}
	words := cmp.Or(oneLine(jumpLogs+log), "ssh gives no reason")
	if h.getOr("proxycommand", "none") != "none" {
		return fmt.Errorf("cannot log in at %s with its ProxyCommand: %s", h.address(), words)
	}
	return fmt.Errorf("cannot log in at %s: %s", h.address(), words)
}

// diagnose returns nil unless the log of ssh has a known message. The log may also have the messages of an ssh in a ProxyCommand.
func (h *hop) diagnose(log string) error {
	var m []string
	has := func(pattern string) bool {
		m = regexp.MustCompile(pattern).FindStringSubmatch(log)
		return m != nil
	}
	switch {
	case has(`Connection timed out during banner exchange`):
		return fmt.Errorf("cannot log in at %s: no response within %v", h.address(), h.connectTimeout)
	case has(`kex_exchange_identification|Connection closed by UNKNOWN`): // other messages are those of a proxy
		return nil
	case has(`revoked by file ([^\r\n]+)`):
		return fmt.Errorf("the host key of %s is revoked by %s", h.address(), oneLine(m[1]))
	case has(`REVOKED HOST KEY`):
		return fmt.Errorf("the host key of %s is marked as revoked", h.address())
	case has(`(?s)(SHA256:[\w+/]+).*Offending \S+ key in ([^\r\n]+)`):
		return fmt.Errorf("the host key of %s (%s) differs from the one in %s: %s", h.address(), m[1], oneLine(m[2]), changedKeyRemedy)
	case has(`Certificate invalid: ([^\r\n]+)`) && strings.Contains(log, "Host key verification failed"):
		return fmt.Errorf("the host key of %s has an invalid certificate: %s", h.address(), oneLine(m[1]))
	case has(`host key is known for (\S+)`):
		return unknownKeyError("the host key of "+oneLine(m[1]), h.files("userknownhostsfile"))
	case has(`Permission denied \(([\w,@.-]*)\)`):
		return fmt.Errorf("cannot log in as %s: %s", h.user(), h.refusal(m[1]))
	case has(`ssh: (?:connect to host \S+ port \d+|Could not resolve hostname \S+): ([^\r\n]+)`):
		return fmt.Errorf("cannot connect to %s: %s", h.address(), strings.ToLower(oneLine(m[1])))
	}
	return nil
}

// refusal looks at the credentials, because ssh only names the methods that the host takes.
func (h *hop) refusal(methods string) string {
	h.values["identityfile"] = slices.DeleteFunc(h.values["identityfile"], func(name string) bool {
		return strings.HasPrefix(name, "~/.ssh/id_") && !exists(h.expandPath(name)) // ssh lists all of its defaults
	})
	l := h.newLogin()
	defer l.close()
	l.signers()
	isUsed := func(method string) bool { return strings.Contains(methods, method) && h.allows(method) }
	l.hostTakesKeys, l.sentPassword = isUsed("publickey"), l.password != "" && (isUsed("password") || isUsed("keyboard-interactive"))
	return l.refusal()
}

// oneLine returns the end of a program's output without control characters.
func oneLine(output string) string {
	const maxLength = 400
	line := []rune(strings.Join(strings.FieldsFunc(output, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " "))
	if len(line) > maxLength {
		return "…" + string(line[len(line)-maxLength:])
	}
	return string(line)
}
