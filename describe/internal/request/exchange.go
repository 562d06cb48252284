package request

import (
	"fmt"
	"strings"

	"chaosctl/internal/network/exchange"
)

// exchangeOf leaves out all headers, and the bodies of a login, which hold credentials.
func exchangeOf(r *Request, c Call, got Response) exchange.Exchange {
	e := exchange.Exchange{Path: r.path, IsOK: got.IsOK(), Request: r.path}
	text := strings.TrimSpace(got.Text + "\n" + got.Stderr)
	if r.Place() == Login {
		text = ""
	} else {
		e.Request = asSent(r, c, got)
	}
	switch {
	case got.Code == 0 && text == "" && got.Result.Err != nil:
		e.Response = "none: " + got.Result.Err.Error()
	case r.spec.form() == httpForm:
		e.Response = fmt.Sprintf("status %d %s", got.Code, text)
	case r.spec.form() == methodForm:
		e.Response = strings.TrimSpace(text + " " + got.Result.Body)
	default:
		e.Response = fmt.Sprintf("exit status %d %s", got.Code, text)
	}
	return e
}

// asSent returns the key of a request whose templates have a mistake.
func asSent(r *Request, c Call, got Response) string {
	switch r.spec.form() {
	case httpForm:
		if built, err := r.http.build(c, ""); err == nil && got.url != "" {
			return strings.TrimSpace(fmt.Sprintf("%s %s %s", built.Method, got.url, built.Body))
		}
	case methodForm:
		if args, err := r.expandArgs(c.Variables); err == nil {
			return fmt.Sprintf("%s%q", r.spec.Method, args)
		}
	default:
		if got.command != nil {
			return fmt.Sprintf("%q", got.command)
		}
	}
	return r.path
}
