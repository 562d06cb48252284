package crashcommand

import (
	"os/exec"
	"testing"
)

func TestAnyFailedLineFailsACheck(t *testing.T) {
	for script, passes := range map[string]bool{
		"false; true":                         true,
		"false\ntrue":                         false,
		"false && true\ntrue":                 false,
		"! true\n\n# why\ntrue":               false,
		"for i in 1; do\nfalse\ntrue\ndone":   false,
		"false ||\ntrue\ntrue":                true,
		"test a \\\n= a\ntrue":                true,
		"grep -qx b <<END\na\nb\nEND\ntrue":   true,
		"test 'a\nb' = \"$(printf 'a\\nb')\"": true,
		"set +e\nfalse\ntest $? = 1":          true,
		"if false\nthen false\nfi\ntrue\n":    true,
	} {
		output, err := exec.Command("/bin/sh", "-c", stopAtFailedLine(script)).CombinedOutput()
		if (err == nil) != passes {
			t.Errorf("%q: got %v, want a pass: %v\n%s", script, err, passes, output)
		}
	}
}
