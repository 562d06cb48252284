//go:build integration

package sqlstate

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/postgres"
)

// startServer returns a server with the empty database app.
func startServer(tb testing.TB, engine Engine) Server {
	tb.Helper()
	var server Server
	if engine == MySQL {
		server = startMySQL(tb)
	} else {
		address, err := url.Parse(postgres.Start(tb).URL("postgres"))
		if err != nil {
			tb.Fatal(err)
		}
		server = Server{Engine: PostgreSQL, Address: address.Host, User: "postgres"}
	}
	connect(tb, server, "").must("CREATE DATABASE app")
	return server
}

// startMySQL starts the first mysqld in PATH, which may be that of MariaDB or of MySQL.
func startMySQL(tb testing.TB) Server {
	tb.Helper()
	version, err := exec.CommandContext(tb.Context(), "mysqld", "--version").Output()
	if err != nil {
		tb.Skip("needs MariaDB or MySQL: ", err)
	}
	dir := tb.TempDir()
	args := []string{"--no-defaults", "--datadir=" + filepath.Join(dir, "data"), "--innodb-buffer-pool-size=32M"}
	if os.Geteuid() == 0 {
		args = append(args, "--user=root")
	}
	initialize := exec.CommandContext(tb.Context(), "mysqld", append(args, "--initialize-insecure")...)
	if strings.Contains(string(version), "MariaDB") {
		initialize = exec.CommandContext(tb.Context(), "mariadb-install-db", append(args, "--skip-test-db", "--auth-root-authentication-method=normal")...)
	}
	if output, err := initialize.CombinedOutput(); err != nil {
		tb.Fatalf("%v: %s", err, output)
	}
	port := freeport.New(tb)
	args = append(args, "--bind-address=127.0.0.1", fmt.Sprint("--port=", port), "--socket=socket", "--loose-mysqlx=off")
	ended := make(chan struct{})
	if err := procs.StartTied(exec.CommandContext(tb.Context(), "mysqld", args...), ended); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { <-ended })
	server := Server{Engine: MySQL, Address: fmt.Sprint("127.0.0.1:", port), User: "root"}
	for began := time.Now(); wait.Sleep(tb.Context(), 50*time.Millisecond); {
		err := withSession(tb.Context(), server, "", func(session) error { return nil })
		if err == nil {
			break
		}
		if time.Since(began) > time.Minute {
			tb.Fatal(err)
		}
	}
	return server
}

// client stands for an application.
type client struct {
	session

	tb testing.TB
}

func connect(tb testing.TB, server Server, database string) client {
	tb.Helper()
	d := dialectOf(server.Engine)
	connection, err := d.connect(tb.Context(), server, database)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(connection.close)
	c := client{session: session{connection: connection, dialect: d}, tb: tb}
	switch {
	case server.Engine == PostgreSQL:
		c.must("SET search_path = public")
	case database != "":
		c.must("USE " + database)
	}
	return c
}

func (c client) must(statements string) {
	c.tb.Helper()
	if err := c.exec(c.tb.Context(), statements); err != nil {
		c.tb.Fatalf("%s: %v", statements, err)
	}
}

func (c client) value(query string) string {
	c.tb.Helper()
	texts, err := c.texts(c.tb.Context(), query)
	if err != nil {
		c.tb.Fatalf("%s: %v", query, err)
	}
	return strings.Join(texts, " ")
}
