package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"chaosctl/metrics"
)

func TestCompose(t *testing.T) {
	t.Parallel()
	needRoot(t)
	dir := t.TempDir()
	const prepare = `shop=../../examples/systems/shop; mkdir "$0/shop" && cp $shop/*.yaml $shop/shop.py "$0/shop" && $shop/images.sh "$0/shop" &&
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
		run(t, "store/store.yaml", "--set", "MODE=synced", "--schedule", "after 1s power_cut(node=node0) then after 1s kill(node=my-app)").wantStatus(t, 0)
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
