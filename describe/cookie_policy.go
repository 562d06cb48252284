package describe

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
)

// cookiePolicy says when clients return cookies. It is immutable.
//
// A description with neither cookies nor login may need them, as for a cart. Or it may be written for a client of an API, which has none.
// So its clients return them, and fall back to a request without them where the service objects.
type cookiePolicy struct {
	isOff      bool
	isUnstated bool

	// The steps of operations that log in by themselves.
	logsIn, sendsToken map[*request.Request]bool
}

var (
	loginWords = regexp.MustCompile(`(?i)log[-_]?[io]n|sign[-_]?(in|up)|register|session|token|jwt|api[-_]?key|auth(\b|entic|oriz)`)
	csrfWords  = regexp.MustCompile(`(?i)[cx]srf|forgery|authenticity`)
)

func newCookiePolicy(d *Definition, operations map[string]operationRequests) cookiePolicy {
	p := cookiePolicy{
		isOff: d.Cookies != nil && !*d.Cookies, isUnstated: d.Cookies == nil && len(d.Login) == 0,
		logsIn: map[*request.Request]bool{}, sendsToken: map[*request.Request]bool{},
	}
	for _, o := range operations {
		for i, step := range o.steps {
			for _, later := range o.steps[i+1:] {
				if isLoginFor(step, later) {
					p.logsIn[step] = true
					p.sendsToken[later] = p.sendsToken[later] || usesValues(later, savedNames(present(step)))
				}
			}
		}
	}
	return p
}

// isLoginFor reports whether a step has a path such as /login, or saves a value that a later one sends in a header such as Authorization.
func isLoginFor(step, later *request.Request) bool {
	for header, text := range later.Spec().Headers {
		for name := range step.Spec().Save {
			if loginWords.MatchString(header) && !csrfWords.MatchString(header) && strings.Contains(text, ".Values."+name) {
				return true
			}
		}
	}
	path, _, _ := strings.Cut(step.Spec().Request, "?")
	last := path[strings.LastIndex(strings.TrimSuffix(path, "/"), "/")+1:] // /sessions/7/pay is no login
	return loginWords.MatchString(last) && !strings.Contains(last, "{{")
}

// isObjection reports whether a request may have failed because of its cookies, and is safe to repeat: it is a login, or had no effect.
func (p cookiePolicy) isObjection(r *request.Request, got request.Response) bool {
	isRefused := got.Result.Outcome == cluster.Refused && got.Code != http.StatusTooManyRequests
	if p.logsIn[r] {
		lacksToken := got.Rejection != nil && !request.IsFailure(got.Rejection)
		return isRefused || lacksToken || isRedirect(got) && !got.IsOK()
	}
	if !isRefused || csrfWords.MatchString(fmt.Sprint(r.Spec())) { // a request with a CSRF token means to have cookies
		return false
	}
	isPage := strings.Contains(got.Text, "<form") || strings.Contains(got.Text, `name="csrf`) // any page may embed a token
	return csrfWords.MatchString(got.Text) && !isPage || p.sendsToken[r] && isDenial(got)
}

func isRedirect(got request.Response) bool {
	return got.Code >= http.StatusMultipleChoices && got.Code < http.StatusBadRequest
}

func isDenial(got request.Response) bool {
	return got.Result.Outcome == cluster.Refused && (got.Code == http.StatusUnauthorized || got.Code == http.StatusForbidden)
}
