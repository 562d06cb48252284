#!/usr/bin/env bash
# Builds app.tar and db.tar from the Debian packages of this host: images.sh [FOLDER]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
out=$(realpath "${1:-$here}")
mkimage() { go -C "$here/../../.." run ./test/support/images/mkimage "$@"; }
folder_of() { /usr/bin/python3 -c "import os, $1; print(os.path.dirname($1.__file__))"; }

mkimage -o "$out/app.tar" -tag localhost/shop-app -program /usr/bin/python3 -copy "$(folder_of os)" -copy "$(folder_of psycopg2)"

bin=$(pg_config --bindir)
lib=$(dirname "$bin")/lib
data=/var/lib/postgresql/data
mkimage -o "$out/db.tar" -tag localhost/shop-db -program={sh,id,chown,chmod,setpriv,locale} -program="$bin"/{postgres,initdb,psql,pg_isready} \
	-copy="$lib"/{plpgsql,dict_snowball}.so -copy "/usr/share/postgresql/$(basename "$(dirname "$bin")")" -copy /usr/share/zoneinfo/UTC \
	-copy "$here/postgres-entrypoint.sh:/entrypoint.sh" -dir $data -dir /var/run/postgresql \
	-config '{"Entrypoint": ["/entrypoint.sh"], "Cmd": ["postgres"], "Env": ["PATH='"$bin"':/usr/bin", "PGDATA='$data'"],
		"ExposedPorts": {"5432/tcp": {}}, "Volumes": {"'$data'": {}}, "StopSignal": "SIGINT"}'
