package expand_test

import (
	"os/exec"
	"testing"

	"chaosctl/describe/internal/expand"
)

func TestSavedValueStaysTextInAScript(t *testing.T) {
	const value = "a'; echo b \"$(echo c)\" `echo d` \\ *\n)"
	v := expand.Variables{}.WithSaved(map[string]any{"v": value})
	for _, command := range []string{
		`sh -c 'printf %s {{.Values.v}}'`,
		`sh -ec 'printf %s "{{.Values.v}}"'`,
		`env /bin/sh -c "printf %s '{{.Values.v}}'"`,
		`sh -c 'printf %s "$(printf %s {{.Values.v}})"'`,
		`sh -c 'printf %s "$0"' {{.Values.v}}`,
	} {
		words, err := expand.Words(command, v)
		if err != nil {
			t.Fatal(err)
		}
		if out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput(); err != nil || string(out) != value {
			t.Errorf("%s prints %q, %v", command, out, err)
		}
	}
}
