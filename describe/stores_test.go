package describe_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/feed"
	"chaosctl/cluster/system"
)

func TestStoresAreRecognizedWithTheirAccounts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "redis.conf"), []byte("# requirepass example\nrequirepass \"or chard\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	type provider interface {
		Stores([]cluster.NodeConfig) []feed.Server
	}
	for role, want := range map[string]string{
		"system: redis": "redis :",
		"system: redis, settings: {requirepass: orchard}":                                    "redis :orchard",
		"command: valkey-server redis.conf":                                                  "redis :or chard",
		`command: "sh -c 'exec redis-server --requirepass $SECRET'", env: {SECRET: orchard}`: "redis :orchard",
		"image: bitnami/redis, env: {REDIS_PASSWORD: orchard}":                               "redis :orchard",
		"system: mongodb": "mongodb :",
		"image: mongo, env: {MONGO_INITDB_ROOT_USERNAME: ann, MONGO_INITDB_ROOT_PASSWORD: fig}": "mongodb ann:fig",
		"command: redis-sentinel":         "",
		"command: mongod, external: true": "",
		"system: postgres":                "",
	} {
		text := "name: shop\nroles: {app: {command: ./app}, db: {port: 7000, " + role + "}}\nclient: {command: ./client}"
		addresses := []string{"127.0.0.1:8080", "127.0.0.2:7000"}
		nodes := []cluster.NodeConfig{{Dir: dir, Addresses: addresses}, {Index: 1, Dir: dir, Addresses: addresses}}
		var got []string
		for _, s := range describedKind(t, text, dir).Open(system.Options{}).(provider).Stores(nodes) {
			got = append(got, fmt.Sprintf("%s %s:%s", s.Engine, s.User, s.Password))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", role, got, want)
		}
	}
}
