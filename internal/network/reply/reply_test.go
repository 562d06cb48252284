package reply_test

import (
	"testing"

	"chaosctl/internal/network/reply"
)

func TestShapes(t *testing.T) {
	body := func(text string) reply.Shape { return reply.Of(200, "", []byte(text)) }
	redirect := func(to string) reply.Shape { return reply.Of(302, to, nil) }
	for name, test := range map[string]struct {
		usual, got reply.Shape
		resembles  bool
	}{
		"other values":          {body(`{"id": 1, "tags": []}`), body(`{"tags": ["a"], "id": 2}`), true},
		"other ids as names":    {body(`{"a1": 1}`), body(`{"b2": 1}`), true},
		"200 in place of 201":   {reply.Of(201, "/orders/1", nil), body(""), true},
		"another object":        {redirect("/orders/17?new=1"), redirect("http://shop/orders/18"), true},
		"no errors":             {body(`{"errors": null}`), body(`{"errors": []}`), true},
		"GraphQL":               {body(`{"data": {"pay": {}}}`), body(`{"data": null, "errors": [{}]}`), false},
		"errors of a mutation":  {body(`{"data": {"pay": {"userErrors": []}}}`), body(`{"data": {"pay": {"userErrors": [{}]}}}`), false},
		"a batch of tRPC":       {body(`[{"result": {}}]`), body(`[{"error": {"code": 1}}]`), false},
		"a flag":                {body(`{"ok": true}`), body(`{"ok": false}`), false},
		"back to the form":      {redirect("/welcome"), redirect("/signup"), false},
		"an error in the query": {redirect("/account"), redirect("/account?error=1"), false},
		"the form again":        {redirect("/welcome"), body("<form>"), false},
		"another error":         {reply.Of(409, "", nil), reply.Of(401, "", nil), false},
	} {
		if (test.usual == test.got) != test.resembles {
			t.Errorf("%s: the shapes are %+v and %+v", name, test.usual, test.got)
		}
	}
}
