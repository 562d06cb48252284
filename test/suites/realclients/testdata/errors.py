"""Usage: errors.py LIBRARY PORT. Runs each FORM:ERROR in CASES on a new connection, and prints all results and the remaining data.

If PORT is DIRECT_PORT, it provokes the real error at the step that begins with "!". Otherwise the proxy must inject it.
"""

import os
import sys
from contextlib import nullcontext

import error_causes
import error_clients

UPDATE = "UPDATE stock SET n = n + ? WHERE id IN (1, 2)"
INSERT = "INSERT INTO credits VALUES (1, 'before')"
AFTER = ["INSERT INTO credits VALUES (2, 'after')", "COMMIT", UPDATE]
FORMS = {
    "alone": ["!" + UPDATE, UPDATE],
    "large": [f"!{UPDATE} /* {'x' * 100_000} */", UPDATE],
    "first": ["BEGIN", "!" + UPDATE, *AFTER],
    "second": ["BEGIN", INSERT, "!" + UPDATE, *AFTER],
    "savepoint": ["BEGIN", INSERT, "SAVEPOINT s", "!" + UPDATE, "ROLLBACK TO SAVEPOINT s", *AFTER],
    "lock": ["BEGIN", "!SELECT n FROM stock WHERE id <= 1 + ? ORDER BY id FOR UPDATE", AFTER[0], "ROLLBACK"],
    "read": ["BEGIN", INSERT, "!SELECT n FROM stock", *AFTER],
    "commit": ["BEGIN", INSERT, "!COMMIT", *AFTER],
    "batch": [f"!{UPDATE}|{UPDATE}|{UPDATE}", UPDATE],
    "several": [f"!BEGIN; {UPDATE.replace('?', '1')}; COMMIT", *AFTER],
    "set": ["!SET order 1", "INCR order"],
    "pipeline": ["!GET old|SET order 1|GET order|GET old", "INCR order"],
    "delete": ["!DEL old", "GET old"],
    "get": ["!GET old", "GET old"],
    "multi": ["WATCH old", "MULTI", "LPUSH jobs 1", "!EXEC", "INCR old", "EXEC", "MULTI", "LPUSH jobs 2", "EXEC"],
    "script": ["!EVAL redis.call('incr','order') 0", "INCR order"],
}


def main() -> None:
    library = sys.argv[1]
    port = int(sys.argv[2])
    server = error_causes.connect()
    client = error_clients.create(library, port)
    for case in os.environ["CASES"].split():
        form, error = case.split(":")
        server.reset()
        client.connect()
        is_real = port == error_causes.PORT
        before, after = server.settings(error) if is_real else ([], [])
        for setting in before:
            client.run(setting)
        results = []
        for step in FORMS[form]:
            with server.provoke(error, form) if is_real and step[0] == "!" else nullcontext():
                results.append(client.run(step.lstrip("!")))
            if step[0] == "!" and isinstance(server, error_causes.MySQL):
                results.append(client.run("SHOW ERRORS LIMIT 1"))
            if step[0] == "!" or step == "COMMIT":  # an aborted transaction takes no settings
                for setting in after:
                    client.run(setting)
        client.close()
        print(case, results, server.data())


main()
