package describe

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mysqlNode is postgresNode for MariaDB and MySQL. It takes the first of the programs that is installed.
func mysqlNode(settings map[string]string, programs ...string) (n Node, missing error) {
	const port = 3306
	server, hasServer := findProgram(programs...)
	tool := func(name string) (string, bool) {
		home := filepath.Dir(filepath.Dir(server))
		return findProgram(filepath.Join(home, "bin", name), filepath.Join(home, "scripts", name), name)
	}
	// The server ignores a loose setting that only the other one knows. Asynchronous I/O would hide writes from the faults.
	lines := []string{
		"[mysqld]", `datadir="{{.Dir}}/data"`, `tmpdir="{{.Dir}}"`, "port={{.Port}}", "socket=socket", "pid_file=pid", "skip_name_resolve",
		"max_connections=300", "max_connect_errors=4294967295", "character_set_server=utf8mb4", "performance_schema=off", "skip_log_bin",
		"innodb_buffer_pool_size=32M", "innodb_use_native_aio=off", "loose_innodb_log_file_size=8M",
	}
	const config = " '--defaults-file={{.Dir}}/my.cnf'"
	initialize := literal(server) + config + " --initialize-insecure"
	admin, hasTools := tool("mysqladmin")
	if filepath.Base(server) == "mariadbd" {
		installer, hasInstaller := tool("mariadb-install-db")
		initialize = literal(installer) + config + " --force --skip-test-db --auth-root-authentication-method=normal"
		admin, hasTools = tool("mariadb-admin")
		hasTools = hasTools && hasInstaller
		lines = append(lines, "skip_ssl")
	} else {
		lines = append(lines, "loose_mysqlx=off", "loose_innodb_redo_log_capacity=16M")
	}
	if !hasServer || !hasTools {
		missing = errors.New("neither MariaDB nor MySQL is installed with its tools: install the package mariadb-server, or add their folder to PATH")
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		lines = append(lines, name+`="`+settings[name]+`"`)
	}
	// The server has no password. On the network of the host, it has only a socket in a folder that other users cannot enter.
	lines = append(lines, "{{if .SharesHost}}skip_networking\nsocket=socket{{end}}")
	lines = append(lines, "{{if .IsOnOtherHost}}bind_address={{.Host}}{{end}}")
	if os.Geteuid() == 0 {
		lines = append(lines, "{{if .SharesHost}}user=root{{end}}")
	}
	return Node{
		Port: port, User: unprivilegedID, privacy: privacy{socket: "data/socket"},
		Files: map[string]string{
			"my.cnf": strings.Join(lines, "\n") + "\n",
			// Clients read this file last, so the host's settings cannot lead them to the host's server.
			".my.cnf":  "[client]\nprotocol=tcp\nhost={{.Host}}\nport={{.Port}}\nuser=root\n[mysql]\ndatabase=app\n",
			"init.sql": "CREATE DATABASE IF NOT EXISTS app;\nCREATE USER IF NOT EXISTS root@'%';\nGRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;\n",
		},
		Env:  map[string]string{"HOME": "{{.Dir}}"},
		Init: []Operation{{Command: initialize}},
		// The lock file of a killed server may name a process that exists again.
		Command: `sh -c 'rm -f data/socket.lock; {{if .SharesHost}}chmod 700 data && {{end}}exec "$0" "$@"' ` +
			literal(server) + config + " {{if .FirstStart}}'--init-file={{.Dir}}/init.sql'{{end}}",
		Ready: &Operation{Command: literal(admin) + " --no-defaults --protocol=tcp --host={{.Host}} --port={{.Port}} --user=root ping"},
	}, missing
}
