#!/bin/sh
set -eu
insert() { mysql --no-defaults --password=orchard app "$@"; }
insert --host=localhost --user=socket --execute 'INSERT IGNORE INTO credits VALUES (1)'
insert --host="$CHAOS_DB_HOST" --port="$CHAOS_DB_PORT" --user=tls --ssl-mode=REQUIRED --execute 'INSERT IGNORE INTO credits VALUES (2)'
