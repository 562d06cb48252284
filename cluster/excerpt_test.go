package cluster_test

import (
	"strings"
	"testing"

	"chaosctl/cluster"
)

func TestFailedStartQuotesTheMessage(t *testing.T) {
	t.Parallel()
	const stack = "    at env (/app/config.js:8:15)\n    at Module._compile (node:internal/modules/cjs/loader:1:1)\n\nNode.js v20.19.0"
	for output, want := range map[string]string{
		"/app/errors.js:8\n  if (!v) throw new Error(`${name} is not set`);\n          ^\n\nError: REDIS_HOST is not set\n" + stack: "): Error: REDIS_HOST is not set | ...",
		"/app/a.js:1\nthrow new Error(text)\n^\n\nError: bad settings:\n  - PORT is missing\n" + stack:                              "Error: bad settings: |   - PORT is missing | ...",
		"warning: cannot load a plug-in\nstarting\nError: no database\n" + stack:                                                    "plug-in | ... | Error: no database | ...",
		"Traceback (most recent call last):\n  File \"a.py\", line 1\n    fail(x)\n    ^^^^^^^\nKeyError: 'PORT'":                   "): KeyError: 'PORT'",
		"Traceback (most recent call last):\n  File \"a.py\", line 1\n    raise KeyError(key)\nKeyError: 'HOST'":                    "): KeyError: 'HOST'",
	} {
		if got := (&cluster.ExitedError{Output: strings.Split(output, "\n")}).Error(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
