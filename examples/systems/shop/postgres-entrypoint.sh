#!/bin/sh
# Like the entry point of the official image, it changes owners, drops root and initializes an empty volume.
set -eu
if [ "$1" = postgres ] && [ "$(id -u)" = 0 ]; then
	chown -R nobody "$PGDATA" /var/run/postgresql
	chmod 700 "$PGDATA"
	exec setpriv --reuid nobody --regid nogroup --clear-groups "$0" "$@"
fi
if [ "$1" = postgres ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
	initdb --no-sync --wal-segsize 1 --username "$POSTGRES_USER"
	echo "host all all all $POSTGRES_HOST_AUTH_METHOD" >>"$PGDATA/pg_hba.conf"
	printf '%s\n' "listen_addresses = '*'" 'jit = off' >>"$PGDATA/postgresql.conf"
	initdb --sync-only
fi
exec "$@"
