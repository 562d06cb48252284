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
	for file, language := range map[string]string{
		"sql/sql.yaml": "yaml", "sql/client.py": "python", "grpc/grpc.yaml": "yaml", "grpc/client.py": "python", "uuid-keys/uuid-keys.yaml": "yaml",
	} {
		text, err := fs.ReadFile(project, "examples/systems/"+file)
		if err != nil || !strings.Contains(string(guide), "```"+language+"\n"+string(text)+"```\n") {
			t.Errorf("no code block of the guide equals %s: %v", file, err)
		}
	}
}
