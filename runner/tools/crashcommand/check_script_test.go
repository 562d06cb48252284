package crashcommand

import (
	"os/exec"
	"testing"
)

func TestAnyFailedLineFailsACheck(t *testing.T) {
	for script, passes := range map[string]bool{
		"false; true":                                   true,
		"false\ntrue":                                   false,
		"false && true\ntrue":                           false,
		"! true\n\n# why\ntrue":                         false,
		"for i in 1; do\nfalse\ntrue\ndone":             false,
		"false ||\ntrue\ntrue":                          true,
		"test a \\\n= a\ntrue":                          true,
		"grep -qx b <<END\na\nb\nEND\ntrue":             true,
		"test 'a\nb' = \"$(printf 'a\\nb')\"":           true,
		"for i in 1; do\nfalse && true\ndone":           false,
		"if true; then\n! true\ntrue\nfi":               false,
		"if false; then\ntrue\nelse # other\ntrue\nfi":  true,
		"while false\ndo\ntrue\ndone\ntrue":             true,
		"f() {\nfalse && true\n}\nif f; then false; fi": true,
		"case a in\nb)\nfalse;;\na)\ntrue\n;;\nesac":    true,
		"false && a=$(true)\ntrue":                      false,
		"set +e\nfalse\ntest $? = 1":                    true,
		"if false\nthen false\nfi\ntrue\n":              true,
	} {
		output, err := exec.Command("/bin/sh", "-c", stopAtFailedLine(script)).CombinedOutput()
		if (err == nil) != passes {
			t.Errorf("%q: got %v, want a pass: %v\n%s", script, err, passes, output)
		}
	}
}
