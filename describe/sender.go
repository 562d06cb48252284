package describe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/login"
	"chaosctl/describe/internal/request"
)

// maxRenewals bounds the credentials that one request tries, while other requests of its client keep logging in.
const maxRenewals = 3

// sender sends the requests of one client: to the right role, with its cookies, and after its login.
type sender struct {
	session *session
	client  *login.Client
	// beforeSend gets the complete variables of a request. It may be nil.
	beforeSend func(expand.Variables)
}

// do sends a request. It repeats only a login, or one that had no effect: its node was not reached, or refused the credentials.
func (s sender) do(ctx context.Context, r *request.Request, c request.Call) request.Response {
	return s.session.topology.reach(r, c, func(c request.Call) request.Response { return s.doLoggedIn(ctx, r, c) })
}

func (s sender) doLoggedIn(ctx context.Context, r *request.Request, c request.Call) request.Response {
	steps := s.session.requests.login
	home := s.session.topology.servingNode(c.Variables)
	isAtService := len(steps) > 0 && r.Spec().Request != "" && c.Site == ""
	credentials := s.client.At(home.Node)
	mustRenew := !credentials.IsLoggedIn && (isAtService && r.IsClient() || usesValues(r, savedNames(steps)))
	for renewals := 0; ; renewals++ {
		isNew := false
		if mustRenew {
			var err error
			isNew, err = s.client.Renew(ctx, home.Node, credentials, func(fresh *login.Credentials) error { return s.logIn(ctx, home, fresh) })
			if err != nil {
				return r.Unsent(refusalCode(err), err.Error())
			}
			credentials = s.client.At(home.Node)
		}
		got := s.sendWithFallback(ctx, r, c, credentials)
		if !isAtService || isNew || renewals == maxRenewals {
			return got
		}
		// A session may also expire without a fault. Some services then respond with 403, which an invariant must not take for missing data.
		mustRenew = demandsLogin(got, steps) || r.Place() == request.Invariant && got.Code == http.StatusForbidden
		if !mustRenew {
			return s.confirmRefusal(ctx, r, c, credentials, got)
		}
	}
}

// confirmRefusal logs in again after a refusal or a redirect, unless the login is newer than the last fault. No status tells an ended
// session from a decision of the service.
func (s sender) confirmRefusal(ctx context.Context, r *request.Request, c request.Call, used *login.Credentials, got request.Response) request.Response {
	isRefusal := got.Result.Outcome == cluster.Refused && got.Code != 0 && got.Code != http.StatusTooManyRequests && !got.Result.NotLeader
	isRedirect := got.IsRedirect() && !got.IsOK()
	epoch := s.session.state.pool().Epoch.Load()
	if !used.IsLoggedIn || used.Epoch.Load() == epoch || !isRefusal && !isRedirect {
		return got
	}
	home := s.session.topology.servingNode(c.Variables)
	_, err := s.client.Renew(ctx, home.Node, used, func(fresh *login.Credentials) error { return s.logIn(ctx, home, fresh) })
	mayHaveHadEffect := !isRefusal && !r.IsRead() && r.Place() != request.Invariant
	code := refusalCode(err)
	switch {
	case mayHaveHadEffect:
		return got
	case err == nil:
		return s.doLoggedIn(ctx, r, c)
	case code == 0 || code == http.StatusTooManyRequests:
		return r.Unsent(code, err.Error())
	}
	used.Epoch.Store(epoch) // a login that also creates its account works only once
	return got
}

func usesValues(r *request.Request, names []string) bool { return r.Uses("Values") && r.Uses(names...) }

// sendWithFallback repeats a request without cookies if the service objects to them. See cookiePolicy.
func (s sender) sendWithFallback(ctx context.Context, r *request.Request, c request.Call, credentials *login.Credentials) request.Response {
	got := s.send(ctx, r, c, credentials)
	if !got.HadCookies || !s.session.cookies.isUnstated {
		return got
	}
	s.session.hasGuessedCookies.Store(true)
	if !s.session.cookies.isObjection(r, got) {
		return got
	}
	anonymous := &login.Credentials{Cookies: &request.Jar{}}
	again := s.send(ctx, r, c, anonymous)
	switch {
	case again.IsOK():
		credentials.Cookies.Merge(anonymous.Cookies)
	case isDenial(again), again.Result.Outcome == cluster.Refused && got.Result.Outcome == cluster.Unknown:
		return got // the cookies were needed, or the first attempt may have had an effect
	}
	return again
}

// send sends a request once.
func (s sender) send(ctx context.Context, r *request.Request, c request.Call, credentials *login.Credentials) request.Response {
	c.Cookies = credentials.Cookies
	c.OmitsCookies = s.session.cookies.isOff
	if len(credentials.Values) > 0 {
		values := maps.Clone(credentials.Values)
		for name := range c.Variables.Values { // those of an operation win
			delete(values, name)
		}
		c.Variables = c.Variables.WithSaved(values)
	}
	if r.IsClient() || credentials.IsLoggedIn || r.Uses("Client") {
		c.Variables = c.Variables.WithClient(s.client.Number())
	}
	if s.beforeSend != nil && r.Place() != request.Login {
		s.beforeSend(c.Variables)
	}
	got := r.Do(ctx, s.session.transport, c)
	s.reportSecrets(credentials)
	learnCredentials(s.session.redactor, r, got)
	return got
}

func (s sender) reportSecrets(credentials *login.Credentials) {
	for _, value := range credentials.Values {
		s.session.redactor.Learn(jq.Text(value))
	}
	for _, value := range credentials.Cookies.Values() {
		s.session.redactor.Learn(value)
		if decoded, err := url.PathUnescape(value); err == nil { // as the service logs it
			s.session.redactor.Learn(decoded)
		}
	}
}

// logIn runs the steps of login, and fills in the credentials.
func (s sender) logIn(ctx context.Context, v expand.Variables, fresh *login.Credentials) error {
	fresh.Epoch.Store(s.session.state.pool().Epoch.Load())
	v.Values = nil // those of the operation that needs the login
	v.Saved = nil
	v.Next = ""
	v.Seed = rand.Uint64() | 1 // not from the campaign: a nonce or the name of a token must differ in each login
	v = s.session.state.addValues(v)
	for _, r := range s.session.requests.login {
		got := s.session.topology.reach(r, request.Call{Variables: v}, func(c request.Call) request.Response {
			c.Site = "" // an identity provider issues the cookies of the service
			return s.send(ctx, r, c, fresh)
		})
		if !got.IsOK() {
			return &loginError{r.Path(), got}
		}
		maps.Copy(fresh.Values, got.Saved)
		s.reportSecrets(fresh)
	}
	return nil
}

// loginError is a step of login that has failed.
type loginError struct {
	path string
	got  request.Response
}

func (e *loginError) Error() string {
	if e.got.Rejection == nil {
		return fmt.Sprintf("%s: %v", e.path, e.got.Err())
	}
	// The response may have a token that save has not found, so it is not quoted.
	text := fmt.Sprintf("%s: save or expect does not fit the response with status %d", e.path, e.got.Code)
	body, _ := jq.Decode(e.got.Text) // other responses have no fields
	if object, isObject := body.(map[string]any); isObject {
		text += fmt.Sprintf(", whose fields are %.200s", strings.Join(slices.Sorted(maps.Keys(object)), ", "))
	}
	return text
}

// refusalCode returns the status with which the service has refused a login, or 0.
func refusalCode(err error) int {
	if e, ok := errors.AsType[*loginError](err); ok && e.got.Result.Outcome == cluster.Refused {
		return e.got.Code
	}
	return 0
}

// demandsLogin reports whether a response is a refusal with status 401, or a redirect to a page of the login.
func demandsLogin(got request.Response, steps []*request.Request) bool {
	if !got.IsRedirect() {
		return got.Code == http.StatusUnauthorized && got.Result.Outcome == cluster.Refused
	}
	target, err := url.Parse(got.Resolve(got.Header.Get("Location")))
	if err != nil || target.Path == "/" { // forms also lead there after a success
		return false
	}
	return slices.ContainsFunc(steps, func(r *request.Request) bool {
		line, _, _ := strings.Cut(r.Spec().Request, "?")
		return strings.TrimSuffix(line, "/") == "POST "+strings.TrimSuffix(target.Path, "/")
	})
}
