package describe_test

import (
	"os"
	"path/filepath"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/cluster/system"
)

func TestAccountOfADatabaseMayBeInFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "value"), []byte("orchard\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for role, want := range map[string]string{
		"command: postgres, env: {POSTGRES_PASSWORD_FILE: '{{.Dir}}/value'}":            "postgres:orchard",
		"command: postgres, env: {POSTGRES_USER_FILE: value, POSTGRES_PASSWORD: plain}": "orchard:plain",
		"command: mysqld, env: {MYSQL_ROOT_PASSWORD_FILE: value}":                       "root:orchard",
		"command: mariadbd, env: {MARIADB_USER: shop, MARIADB_PASSWORD_FILE: value}":    "shop:orchard",
	} {
		text := "name: shop\nroles: {db: {port: 5432, " + role + "}}\nclient: {command: ./client}"
		provider := describedKind(t, text, dir).Open(system.Options{}).(sqlstate.Provider)
		servers := provider.SQLServers([]cluster.NodeConfig{{Dir: dir, Addresses: []string{"127.0.0.1:5432"}}})
		if len(servers) != 1 || servers[0].User+":"+servers[0].Password != want {
			t.Errorf("%s: got %+v, want %s", role, servers, want)
		}
	}
}
