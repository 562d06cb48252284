//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

func TestCompose(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	dir := t.TempDir()
	const prepare = `shop=../../../examples/systems/shop; mkdir "$0/shop" && cp $shop/*.yaml $shop/shop.py "$0/shop" && $shop/images.sh "$0/shop" &&
		cp -r testdata/compose "$0/store" && ln "$0/shop/app.tar" "$0/store"`
	if output, err := exec.Command("sh", "-c", prepare, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	run := func(t *testing.T, description string, args ...string) result {
		w := newWorkspace(t, currentUser())
		cmd := w.command(t, currentUser(), append([]string{"run", "--system", filepath.Join(dir, description), "--cycles", "1"}, args...)...)
		cmd.Env = append(cmd.Environ(), "XDG_CACHE_HOME="+filepath.Join(dir, "cache"))
		return w.runCommand(t, cmd)
	}
	t.Run("the shop survives the kill of its database", func(t *testing.T) {
		run(t, "shop/shop-compose.yaml", "--schedule", "after 1s kill(node=db)").wantStatus(t, 0)
	})
	t.Run("an application may exit without its store", func(t *testing.T) {
		r := run(t, "store/store.yaml", "--set", "MODE=synced", "--schedule", "after 1s power_cut(node=node0) then after 1s kill(node=node0,down=1s) then after 1s kill(node=my-app)")
		r.wantStatus(t, 0)
		if guests := r.records(t)[0].FaultWindows[0].Guests; !slices.Equal(guests, []int{0}) {
			t.Errorf("the power cut has ended %v, want the application, which shares a volume", guests)
		}
		if _, err := os.Stat(filepath.Join(dir, "store/src/written")); err == nil {
			t.Error("the application wrote to the user's folder")
		}
	})
	t.Run("a volume loses unsynced writes", func(t *testing.T) {
		r := run(t, "store/store.yaml", "--set", "MODE=unsynced", "--schedule", "after 1s power_cut(node=node0)", "--max-recovery", "5s")
		r.wantStatus(t, 1)
		if f := finding(t, r.records(t)[0], "acked_lost"); f.Verdict != metrics.Fail {
			t.Errorf("%+v", f)
		}
	})
}

// composeOfStore has a store whose first start fails, and which then needs a file that a job has written to the shared folder.
const composeOfStore = `x-all: &all {image: ./store.tar, entrypoint: [sh, -ec], user: "0", volumes: [".:/app"], healthcheck: {disable: true}}
services:
  store:
    <<: *all
    restart: always
    init: true
    expose: [80]
    environment: {DATA: /data, PASSWORD: "${PASSWORD}", API_TOKEN: "${API_TOKEN}"}
    command:
      - |
        echo "$$PASSWORD $$API_TOKEN"
        test $${#PASSWORD} = 9
        test -e /data/tried || { : >/data/tried; exit 1; }
        test ! -e /data/rows || grep -q seeded /app/mine
        echo '{"antithesis_assert":{"hit":true,"assert_type":"always","message":"inside","condition":${HOLDS:-true}}}' >$$ANTITHESIS_SDK_LOCAL_OUTPUT
        exec store
  seed:
    <<: *all
    command: [grep -q mine /app/mine && echo seeded >/app/mine]
`

const descriptionOfStore = `compose: {files: [compose.yaml], jobs: [seed]}
vars: {password: {secret: true}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
`

func TestComposeWithoutRoot(t *testing.T) {
	t.Parallel()
	const password, token = "swordfish", "token-4711"
	u := users()[len(users())-1]
	w := imageWorkspace(t, u)
	for name, text := range map[string]string{"compose.yaml": composeOfStore, "store.yaml": descriptionOfStore, ".env": "API_TOKEN=" + token} {
		if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := func(status int, args string) result {
		t.Helper()
		cmd := w.command(t, u, strings.Fields(args+" --fault kill")...)
		cmd.Env = append(cmd.Env, "CHAOSCTL_VAR_PASSWORD="+password)
		r := w.runCommand(t, cmd)
		r.wantStatus(t, status)
		return r
	}
	r := run(1, "run --system store.yaml --cycles 1 --id broken --set HOLDS=false")
	if f := finding(t, r.records(t)[0], "service_assertions"); f.Verdict != metrics.Fail {
		t.Errorf("%+v", f)
	}
	run(0, "run --system store.yaml --cycles 1 --id x --workers 1")
	run(0, "replay runs/x --cycle 1")
	os.Remove(filepath.Join(w.dir, "compose.yaml"))
	wantPhrases(t, "the error", run(2, "replay runs/x --cycle 1").stderr, "--set API_TOKEN=VALUE")
	run(0, "replay runs/x --cycle 1 --set API_TOKEN="+token)
	w.run(t, u, "report", "--out", "site", "runs/broken").wantStatus(t, 0)
	for path, text := range map[string]string{"runs": password + "\n" + token, "site": token, "mine": "seeded"} {
		if found, _ := exec.Command("grep", "-rl", text, filepath.Join(w.dir, path)).CombinedOutput(); len(found) > 0 {
			t.Errorf("%q is in %s", text, found)
		}
	}
}
