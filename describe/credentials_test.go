package describe_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"chaosctl/internal/input/secret"
)

func TestTokensOfAFailedLoginAreLearned(t *testing.T) {
	t.Parallel()
	const body = `{"refresh_token": "made-up-4711", "ticket": "9f3a7c21e5b84d06", "request_id": "77c1d2e3a4b5c6d7", "error": "second_factor_required"}`
	want := strings.NewReplacer("made-up-4711", secret.Marker, "9f3a7c21e5b84d06", secret.Marker).Replace(body)
	for _, status := range []int{http.StatusOK, http.StatusForbidden} {
		app := openApp(t, `
login: {request: POST /login, save: {token: .token}}
headers: {Authorization: "Bearer {{.Values.token}}"}
operations: {o: "PUT /{{.Key}}"}`, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		})
		redactor := secret.NewRedactor().Learning()
		redactor.LearnFrom(app.system)
		app.perform(0, "o", "a")
		if got := redactor.Text(body); got != want {
			t.Errorf("after status %d, a log would keep %s", status, got)
		}
	}
}

func TestSavedTokenIsLearnedButNoID(t *testing.T) {
	t.Parallel()
	app := openApp(t, `
operations:
  o: [{request: POST /carts, save: {token: .a, cart: .b}}, "PUT /{{.Values.cart}}/{{.Values.token}}"]`, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"a": "9f3a7c21e5b84d06", "b": "77c1d2e3a4b5c6d7"}`)
	})
	if got := app.perform(0, "o", "a").Data; strings.Contains(got, "9f3a7c21") || !strings.Contains(got, "77c1d2e3a4b5c6d7") {
		t.Errorf("the history has %s", got)
	}
}

func TestTokensOfALoginWithinAnOperationAreLearned(t *testing.T) {
	t.Parallel()
	for _, source := range []string{".access", ".typo"} {
		app := openApp(t, `
operations:
  o: [{request: POST /enter, save: {token: `+source+`}}, "PUT /{{.Values.token}}"]`, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"access": "9f3a7c21e5b84d06", "refreshToken": "77c1d2e3a4b5c6d7"}`)
		})
		redactor := secret.NewRedactor().Learning()
		redactor.LearnFrom(app.system)
		app.perform(0, "o", "a")
		if got := redactor.Text("9f3a7c21e5b84d06 77c1d2e3a4b5c6d7"); got != secret.Marker+" "+secret.Marker {
			t.Errorf("with %s, a log would keep %s", source, got)
		}
	}
}
