package describe

import (
	"strings"

	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/secret"
)

// learnCredentials shows the detector what a response hands out. Even a login that fails may have issued a token.
func learnCredentials(redactor *secret.Redactor, r *request.Request, got request.Response) {
	for name, value := range got.Saved {
		redactor.LearnSaved(name, r.Spec().Save[name], jq.Text(value))
	}
	savesToken := false // as an operation does that logs in by itself
	for name, source := range r.Spec().Save {
		savesToken = savesToken || redactor.IsSavedCredential(name, source)
	}
	if r.Place() != request.Login && r.Place() != request.Setup && !savesToken {
		return
	}
	var header strings.Builder
	_ = got.Header.WriteSubset(&header, map[string]bool{"Set-Cookie": true}) // a Builder does not fail; the jar reports cookies
	hasMissedToken := !got.IsOK() && (r.Place() == request.Login || len(r.Spec().Save) > 0)
	for _, text := range []string{header.String(), got.Text, got.Stderr} {
		redactor.LearnNamed(text)
		if hasMissedToken {
			redactor.LearnUnnamed(text)
		}
	}
}
