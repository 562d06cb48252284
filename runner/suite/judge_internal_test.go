package suite

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
)

// changed takes amounts by "table:column:measure".
func changed(t *testing.T, amounts map[string]float64) (c effects.Changes) {
	t.Helper()
	keyed := map[string]float64{}
	for name, n := range amounts {
		parts := strings.Split(name, ":")
		keyed[fmt.Sprintf(`{"Table":{"Table":%q},"Column":%q,"Measure":%q}`, parts[0], parts[1], parts[2])] = n
	}
	text, _ := json.Marshal(keyed)
	if err := json.Unmarshal(text, &c); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestVerdictsOfCalls(t *testing.T) {
	type rows = map[string]float64
	const user, profile, owner = "users::rows added", "profiles::rows added", "profiles:user_id:amount added"
	whole := rows{user: 1, profile: 1, owner: 2}
	mail := request{From: "web", To: "mail", Name: "DATA"}
	recorded := Recording{Calls: []recordedCall{{Route: "POST /users", Status: 201, Requests: []request{mail}, Prompt: 1, Changes: changed(t, whole)}}}
	variants := Learn([]Recording{recorded, recorded}, false).variants["POST /users"]
	for name, test := range map[string]struct {
		first, retry  int
		stored, found rows
		mails         int
		want          history.CallResult
	}{
		"the application has retried":     {201, 0, nil, whole, 1, history.CallClean},
		"it has swallowed an error":       {201, 0, nil, rows{user: 1}, 1, history.CallDamaged},
		"it has lost the mail":            {201, 0, nil, whole, 0, history.CallDeviant},
		"a rollback has used up some ids": {500, 201, rows{}, rows{user: 1, profile: 1, owner: 4}, 1, history.CallClean},
		"all was stored":                  {500, 409, whole, whole, 1, history.CallExcused},
		"all rows, but no mail":           {500, 409, whole, whole, 0, history.CallRefused},
		"the retry breaks":                {500, 500, whole, whole, 1, history.CallRefused},
		"the retry sends a second mail":   {500, 201, whole, whole, 2, history.CallDeviant},
		"the retry stores all again":      {500, 201, whole, rows{user: 2, profile: 2}, 1, history.CallDeviant},
		"half a user blocks the retry":    {500, 409, rows{user: 1}, rows{user: 1}, 0, history.CallDamaged},
		"the retry completes half a user": {500, 201, rows{user: 1}, whole, 1, history.CallClean},
		"nothing was stored, yet a 409":   {500, 409, rows{}, rows{}, 0, history.CallRefused},
	} {
		a := attempts{first: response{status: test.first}, last: response{status: test.first}}
		if test.retry != 0 {
			a = attempts{first: a.first, last: response{status: test.retry}, isRetried: true, stored: changed(t, test.stored)}
		}
		if got := a.judge(variants, changed(t, test.found), []request{mail, mail}[:test.mails]); got.result != test.want {
			t.Errorf("%s: got %s (%s), want %s", name, got.result, got.difference, test.want)
		}
	}
}
