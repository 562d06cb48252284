//go:build integration

package commands

import (
	"strings"
	"testing"
)

func TestCredentialsOfACommandAreSecrets(t *testing.T) {
	const core = "Zq9xKw7v"
	h := newHome(t, false, `echo 'test "$2 $3 $DB_PASSWORD" = "a`+core+` b`+core+` c`+core+`" && echo "using $*, $DB_PASSWORD" && echo new >settings' >save`)
	const env = "cd work; export API_TOKEN=b" + core + " DB_PASSWORD=c" + core + "; "
	output := h.expect(fail, env+`chaosctl crash-points --out ../out --id x --output json --check 'test -s settings # password=d`+core+`' `+
		`-- sh save --password a`+core+` "$API_TOKEN"`, "chaosctl-secret-API_TOKEN-value")
	const replay = "chaosctl replay ../out/crash-points/x --out ../out"
	output += h.expect(2, "cd work; "+replay, "--set command_password=VALUE", "API_TOKEN")
	output += h.expect(fail, env+replay+" --set command_password=a"+core+" --set command_password_2=d"+core, "fails again")
	if strings.Contains(output, core) {
		t.Errorf("a credential is printed:\n%s", output)
	}
	h.expect(1, "grep -r "+core+" out")
}
