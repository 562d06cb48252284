package describe_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestApplicationExample(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	for name, c := range map[string]struct {
		env, compose string
		want         []string
	}{
		"nothing": {want: []string{"operations:", "# env_file"}},
		"URLs": {
			env: "HOST=localhost\nAPP_URL=http://localhost:80\nDATABASE_URL=postgresql+psycopg://ann:swordfish@localhost:5433/shop\n" +
				"QUEUE=redis://:swordfish@cache/1\nS3_URL=http://localhost:9000\nMAIL_URL=smtp://smtp.example.com:587",
			want: []string{
				`env_file: ".env"`, `HOST: "0.0.0.0"`, `QUEUE: "redis://cache/1"`, "holds_data: false", "depends_on: [db, mail, cache]",
				"db: {system: postgres, port: 5433, setup: [createuser --superuser ann, createdb shop]}", "cache: {system: redis, port: 6379}",
				"# s3: {command: ./mock, port: 9000", "public_names: [smtp.example.com]",
			},
		},
		"hosts": {
			env:  "DB_CONNECTION=mysql\nDB_HOST=127.0.0.1\nDB_DATABASE=shop\nDB_USERNAME=ann\nDB_PASSWORD=swordfish\nREDIS_HOST=localhost",
			want: []string{"db: {system: mysql, port: 3306, setup:", `DB_USERNAME: "root"`, `DB_PASSWORD: ""`, "depends_on: [db, redis]"},
		},
		"MongoDB": {
			env:  "MONGODB_URI=mongodb+srv://ann:swordfish@shop.example.com/shop?retryWrites=true",
			want: []string{"db: {system: mongodb, port: 27017, public_names: [shop.example.com]}", `MONGODB_URI: "mongodb://shop.example.com/shop"`},
		},
		"MongoDB in Compose": {
			compose: `services: {data: {image: "mongo:8", ports: ["27018:27017"]}, ui: {image: mongo-express, ports: ["8081:8081"]}}`,
			want:    []string{"db: {system: mongodb, port: 27018}", "depends_on: [db]"},
		},
		"Compose": {
			env:     "REDIS_URL=redis://localhost",
			compose: `services: {pg: {image: "postgres:17", ports: ["15432:5432"], environment: {POSTGRES_DB: shop}}, r: {image: redis}, ui: {image: dpage/pgadmin4}}`,
			want:    []string{"db: {system: postgres, port: 15432, setup: [createdb shop]}", "depends_on: [redis, db]"},
		},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{".env": c.env, "compose.yaml": c.compose} {
			if text == "" {
				continue
			}
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		project := describe.FindProject(dir)
		text, err := describe.Example{File: filepath.Join(dir, "x.yaml"), Name: "x", Command: "./server", Port: 80}.ApplicationText(project, false)
		if err == nil {
			err = validate(text)
		}
		if err != nil || project.StartsApplication() || strings.Contains(text, "swordfish") {
			t.Errorf("%s: %v:\n%s", name, err, text)
		}
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s lacks %q:\n%s", name, want, text)
			}
		}
	}
}
