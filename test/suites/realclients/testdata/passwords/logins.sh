#!/bin/sh
set -eu
login() { mysql --no-defaults --password=orchard --batch --skip-column-names --execute 'SELECT current_user()' "$@"; }
over_tcp() { login --host="$CHAOS_DB_HOST" --port="$CHAOS_DB_PORT" "$@"; }
for prefix in '' old_; do
	if login --host=localhost --user="${prefix}socket" --password=wrong 2>/dev/null; then exit 1; fi
	login --host=localhost --user="${prefix}socket"
	over_tcp --user="${prefix}tcp" --ssl-mode=DISABLED --get-server-public-key
done
over_tcp --user=tls --ssl-mode=REQUIRED
