package phases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// connectTimeout bounds Check. A connection normally takes milliseconds.
const connectTimeout = 10 * time.Second

// Database is a PostgreSQL database of the user.
type Database struct {
	url string   // without a password
	env []string // settings of the PostgreSQL client, with the password
}

// ParseDatabase parses a postgres:// URL. It moves the password to an environment variable, because other users can see the
// arguments of commands. The environment may hold more settings of the PostgreSQL client, such as PGPASSFILE. Errors never contain
// the URL.
func ParseDatabase(text string, environ []string) (Database, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "postgres" && u.Scheme != "postgresql" {
		return Database{}, errors.New("the address must be a URL such as postgres://user@host/database")
	}
	d := Database{env: slices.DeleteFunc(slices.Clone(environ), func(variable string) bool {
		return !strings.HasPrefix(variable, "PG") && !strings.HasPrefix(variable, "HOME=")
	})}
	password, found := u.User.Password()
	if found {
		u.User = url.User(u.User.Username())
	}
	if query := u.Query(); query.Has("password") {
		password, found = query.Get("password"), true
		query.Del("password")
		u.RawQuery = query.Encode()
	}
	if found {
		d.env = append(d.env, "PGPASSWORD="+password)
	}
	d.url = u.String()
	return d, nil
}

// Check returns an error if the database cannot be reached, or if the user cannot create tables in it. It changes nothing.
func (d Database) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, connectTimeout, fmt.Errorf("no response within %v", connectTimeout))
	defer cancel()
	err := d.tryToCreateTables(ctx)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	causes := slices.Compact(strings.Split(err.Error(), "\n")) // with and without TLS
	return fmt.Errorf("cannot create tables in the database %s: %s: start its server, correct the URL or the password, or make the user the owner",
		d.url, strings.Join(causes, "; "))
}

func (d Database) tryToCreateTables(ctx context.Context) error {
	config, err := pgx.ParseConfig(d.url)
	if err != nil {
		return err
	}
	for _, variable := range d.env {
		if password, found := strings.CutPrefix(variable, "PGPASSWORD="); found {
			config.Password = password
		}
	}
	maps.DeleteFunc(config.RuntimeParams, func(name, _ string) bool { // those of libpq, such as keepalives, are unknown to the server
		return name != "search_path" && name != "options"
	})
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return cmp.Or(errors.Unwrap(err), err) // without the settings of the connection
	}
	_, err = conn.Exec(ctx, "BEGIN; CREATE SCHEMA chaosctl_check; CREATE TABLE chaosctl_check (); ROLLBACK")
	return errors.Join(err, conn.Close(ctx))
}
