import chaos_client
import psycopg2.errors

class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        self.db = psycopg2.connect(host=node.host, port=node.port, user="postgres", connect_timeout=3)
        self.db.autocommit = True

    def sql(self, query: str, *args: str) -> list[tuple[object, ...]]:
        with self.db.cursor() as cursor:
            try:
                cursor.execute(query, args)
            except psycopg2.errors.ReadOnlySqlTransaction as error:
                raise chaos_client.NotLeader(error) from error
            return list(cursor) if cursor.description else []

    def put(self, key: str, value: str) -> None:
        self.sql("INSERT INTO kv VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = excluded.v", key, value)

    def get(self, key: str) -> object:
        rows = self.sql("SELECT v FROM kv WHERE k = %s", key)
        return rows[0][0] if rows else None

    def list(self, prefix: str) -> object:
        return self.sql("SELECT k, v FROM kv WHERE starts_with(k, %s)", prefix)

    def delete(self, key: str) -> bool:
        return bool(self.sql("DELETE FROM kv WHERE k = %s RETURNING k", key))

    def leader(self) -> bool:
        return self.sql("SELECT pg_is_in_recovery()") == [(False,)]

    def ready(self) -> None:
        self.sql("SELECT FROM kv LIMIT 1")

    def close(self) -> None:
        self.db.close()

chaos_client.serve(Client)
