package request

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/describe/internal/expand"
)

// Finding is a mistake in a request. A warning is about something that stored descriptions may have, so that it cannot be refused.
type Finding struct {
	Path      string
	Err       error
	IsWarning bool
}

// checker collects the findings about one request.
type checker struct {
	*Request
	isWritten func(path string) bool
	findings  []Finding
}

// Check returns the findings that do not depend on the rest of the description. isWritten finds keys with a value such as 0s.
func Check(r *Request, isWritten func(path string) bool) []Finding {
	c := &checker{Request: r, isWritten: isWritten}
	c.checkKeys()
	c.checkValues()
	c.checkPatterns()
	c.checkPrograms()
	c.checkVariables()
	return c.findings
}

// CheckTemplates expands all templates, and returns their mistakes.
func CheckTemplates(r *Request, v expand.Variables) (findings []Finding) {
	v = v.WithClient(0)
	for key, text := range templatesOf(r.spec) {
		var err error
		if key == "command" && text != "" {
			_, err = expand.Words(text, v)
		} else {
			_, err = expand.Text(text, v)
		}
		if err != nil {
			findings = append(findings, Finding{Path: r.path + "." + key, Err: err})
		}
	}
	return findings
}

// CheckText is CheckTemplates for a text that becomes a part of requests.
func CheckText(text string, v expand.Variables) error {
	_, err := expand.Parse(text).Expand(v.WithClient(0))
	return err
}

func (c *checker) refuse(key, format string, args ...any) {
	c.findings = append(c.findings, Finding{Path: c.path + "." + key, Err: fmt.Errorf(format, args...)})
}

func (c *checker) warn(key, format string, args ...any) {
	c.findings = append(c.findings, Finding{Path: c.path + "." + key, Err: fmt.Errorf(format, args...), IsWarning: true})
}

// checkKeys reports each key that has no effect in the place or in the form.
func (c *checker) checkKeys() {
	form := c.spec.form()
	keys := Keys()
	selector := keys[slices.IndexFunc(keys, func(k Key) bool { return k.Name == form })]
	if !selector.IsIn(c.rules.Place) { // its other keys would only repeat this mistake
		c.findings = append(c.findings, Finding{Path: c.path, Err: errors.New(selector.elsewhere)})
		return
	}
	given := c.spec.givenKeys()
	for _, k := range keys {
		switch {
		case !slices.Contains(given, k.Name):
		case !k.IsIn(c.rules.Place):
			c.refuse(k.Name, "%s", k.elsewhere)
		case k.Forms == nil || slices.Contains(k.Forms, form):
		case form == methodForm:
			remedy := "for HTTP, write request: POST /path"
			if k.Name == "timeout" {
				remedy = "set client.timeout"
			}
			c.refuse(k.Name, "method names a method of the client, which takes no %s: %s", k.Name, remedy)
		case k.onlyWarns:
			c.warn(k.Name, "it is ignored, because %s", k.inCommand)
		case k.inCommand != "":
			c.refuse(k.Name, "%s", k.inCommand)
		default:
			c.refuse(k.Name, "only a %s has %s", strings.Join(k.Forms, " or a "), k.Name)
		}
	}
}

var (
	requestLine = regexp.MustCompile(`^[A-Z]+ (?:/|\{\{ *\.Values\.(\w+) *\}\})`)
	statusCode  = regexp.MustCompile(`^[1-5][0-9][0-9]$`)
)

// FromText returns the request for which a string alone stands: an HTTP request, or else a command.
func FromText(text string) Spec {
	if requestLine.MatchString(text) {
		return Spec{Request: text}
	}
	return Spec{Command: text}
}

func (c *checker) checkValues() {
	switch {
	case c.spec.form() != httpForm:
	case c.spec.Request == "":
		c.refuse("request", "give either a request or a command")
	case !requestLine.MatchString(c.spec.Request):
		c.refuse("request", "%q must be a method and a path, such as GET /health", c.spec.Request)
	}
	if c.spec.At != "" && c.rules.OnNode && c.spec.form() == commandForm {
		c.refuse("at", "this command runs on its own node: remove at, and give it {{.Roles.%s.Address}}", c.spec.At)
	}
	if c.isWritten(c.path+".timeout") && c.spec.Timeout <= 0 {
		c.refuse("timeout", "%v must be above 0", c.spec.Timeout)
	}
	if c.isWritten(c.path+".expect") && c.spec.Expect == "" {
		c.refuse("expect", "it is empty: give a jq program that must be true, such as .ok")
	}
	if c.isWritten(c.path+".always") && slices.Contains([]string{"", "true", "false"}, c.spec.Always) {
		c.refuse("always", "give a jq program that must be true, such as .owner == $request.values.user")
	}
	for name := range c.spec.Headers {
		if slices.Contains([]string{"Content-Length", "Transfer-Encoding", "Trailer"}, http.CanonicalHeaderKey(name)) {
			c.warn("headers."+name, "it is ignored, because the body is always sent whole, with its length: remove this header")
		}
	}
}

func (c *checker) checkPatterns() {
	const maxExitCode = 255
	for _, list := range c.classifier.lists {
		for _, pattern := range list.patterns {
			least, _ := strconv.Atoi(strings.ReplaceAll(pattern, "xx", "00")) // it is used only for codes
			switch form := c.spec.form(); {
			case form == httpForm && kindOf(pattern) == code && !statusCode.MatchString(pattern):
				c.refuse(list.key, "%s must be a status code from 100 to 599: numbers do not stand for words in the response", pattern)
			case form == commandForm && kindOf(pattern) != inText && least > maxExitCode:
				c.warn(list.key, "%s is ignored, because exit codes end at %d: give an exit code, or words of the output", pattern, maxExitCode)
			}
		}
	}
}

func (c *checker) checkPrograms() {
	isOfApplication := c.rules.category == operation || c.rules.category == invariant
	for key, program := range c.programs {
		wasOnlyParsed := !isOfApplication && slices.Contains([]string{"result", "next", "version"}, key) // by releases, so stored descriptions may have undefined names there
		switch {
		case program.Err() == nil:
		case key == "result" && staysIgnored(c.rules, program):
			c.warn(key, "it is ignored, because %w", program.Err())
		case wasOnlyParsed && program.HasUndefinedName():
			c.warn(key, "%w", program.Err())
		default:
			c.refuse(key, "%w", program.Err())
		}
	}
}

func (c *checker) checkVariables() {
	for key, used := range c.variables {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(used))) {
			if c.rules.lacks(name) {
				c.warn(key, "{{.%s}} has no value under %s, so it is always empty or 0: remove it", name, c.rules.Place)
			}
		}
	}
}
