package describe_test

import (
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestGuideQuotesItsRecipes(t *testing.T) {
	t.Parallel()
	project := os.DirFS("..")
	guide, err := fs.ReadFile(project, "docs/guides/sql-grpc-and-clients.md")
	if err != nil {
		t.Fatal(err)
	}
	const file = "examples/systems/sql/client.py"
	text, err := fs.ReadFile(project, file)
	if err != nil || !strings.Contains(string(guide), "```python\n"+string(text)+"```\n") {
		t.Errorf("no code block of the guide equals %s: %v", file, err)
	}
}
