package docker_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/docker"
)

// fakeDocker holds the JSON of its containers.
type fakeDocker []string

func (f fakeDocker) Run(_ context.Context, c agent.Command, stdout, _ io.Writer) error {
	_, err := io.WriteString(stdout, map[string]string{"ps": strings.Repeat("id\n", len(f)), "inspect": "[" + strings.Join(f, ",") + "]"}[c.Args[1]])
	return err
}

func container(service string, number int, state string) string {
	return fmt.Sprintf(`{"Id": "%064d", "Name": "/%s-%[1]d", "State": {%[3]s}, "Config": {"Labels": {"com.docker.compose.service": %[2]q}}}`, number, service, state)
}

func TestProject(t *testing.T) {
	const running = `"Running": true`
	shop := fakeDocker{container("db", 10, running), container("db", 2, `"ExitCode": 1`), container("api", 1, running), container("migrate", 1, "")}
	for _, test := range []struct {
		engine         fakeDocker
		services, want string
	}{
		{shop, "", "[{api-1  api} {db-2  db} {db-10  db}]"},
		{shop, "db api", "[{db-2  db} {db-10  db} {api-1  api}]"},
		{shop, "web", "only of api, db, migrate"},
		{nil, "", "has no container"},
		{fakeDocker{`{"Id": "1"}`}, "", "instead of the containers"}, // a short id would match other control groups
	} {
		if got := fmt.Sprint(docker.Client{Agent: test.engine}.Project(t.Context(), "shop", strings.Fields(test.services))); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
