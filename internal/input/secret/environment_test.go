package secret_test

import (
	"slices"
	"testing"

	"chaosctl/internal/input/secret"
)

func TestInEnvironment(t *testing.T) {
	const password = "tigerlamp"
	for _, entry := range []string{"PGPASSWORD=", "MYSQL_PWD=", "ADMIN_PW=", "TEST_PASS=", "SHOP_KEY=", "AUTH="} {
		if got := secret.InEnvironment([]string{entry + password}); !slices.Contains(got, password) {
			t.Errorf("%s: got %q", entry, got)
		}
	}
	if got := secret.InEnvironment([]string{"DB=postgres://ann:" + password + "@db/shop"}); !slices.Contains(got, password) {
		t.Errorf("in a URL: got %q", got)
	}
	if got := secret.InEnvironment([]string{"OLDPWD=/home/ann", "AUTHOR=annabella", "LANG=en_US.UTF-8"}); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}
