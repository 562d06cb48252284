//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

const recipes = "../../../examples/systems"

// copyOfRecipe returns a workspace with the files of a recipe, after its script install. An ordinary user may not reach the originals.
func copyOfRecipe(t *testing.T, u user, name string) workspace {
	t.Helper()
	w := newWorkspace(t, u)
	if err := os.CopyFS(w.dir, os.DirFS(filepath.Join(recipes, name))); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(w.dir, "runs")); err != nil { // campaigns need this name
		t.Fatal(err)
	}
	if err := os.Chmod(w.dir, 0o755); err != nil { // for node.user
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(w.dir, "install")); err == nil {
		if output, err := exec.CommandContext(t.Context(), "sh", filepath.Join(w.dir, "install")).CombinedOutput(); err != nil {
			t.Fatalf("install: %v\n%s", err, output)
		}
	}
	return w
}

func TestRecipesOfOtherProtocols(t *testing.T) {
	t.Parallel()
	u := users()[len(users())-1] // they must work without root
	for _, test := range []struct{ name, flags, broken string }{
		{"sql", "--fault kill --writes 500", "synchronous_commit=off"}, // with fewer, the only node may die before the first read
		{"grpc", "--fault power_cut", "synchronous=OFF"},
		{"uuid-keys", "--fault power_cut", "synchronous=OFF"},
	} {
		run := strings.Fields("run --cycles 2 --system " + test.name + ".yaml " + test.flags) // one fault may come just after a flush
		t.Run(test.name+" correct", func(t *testing.T) {
			t.Parallel()
			copyOfRecipe(t, u, test.name).run(t, u, run...).wantStatus(t, 0)
		})
		t.Run(test.name+" broken", func(t *testing.T) {
			needs.Long(t)
			t.Parallel()
			r := copyOfRecipe(t, u, test.name).run(t, u, slices.Concat(run, []string{"--set", test.broken})...)
			r.wantStatus(t, 1)
			if !says(r.stdout, `signature: "data loss"`) {
				t.Errorf("it failed for another reason:\n%s", r.stdout)
			}
		})
	}
}

func TestRecipeWithNumbersAsKeys(t *testing.T) {
	t.Parallel()
	w := copyOfRecipe(t, currentUser(), "uuid-keys")
	description := string(fileContent(t, filepath.Join(w.dir, "uuid-keys.yaml")))
	w.putFile(t, "numbers.yaml", strings.ReplaceAll(description, "/documents/{{uuid .Key}}", "/orders/{{number .Key}}"))
	w.run(t, currentUser(), "check-system", "numbers.yaml").wantStatus(t, 0)
}
