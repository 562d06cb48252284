# The texts of docs/reference/keys.md. An entry under keys is [name, default, meaning], in Markdown. The types come from the code, and
# TestEveryKeyHasOneText compares the names with it.

- title: The service
  intro: A description needs `node`, `roles`, `compose` or `attach`. See [Descriptions](descriptions.md).
  keys:
    - [name, "`custom`, or the Compose project", "name of the service in reports"]
    - [version, "", "command whose first line of output is the version in reports"]
    - [node, "", "how to [start a node](#node)"]
    - [roles, "", "[groups of nodes](#roles) that run different programs, in place of `node`"]
    - [compose, "", "a [Compose file](#compose) whose services are the roles; a string is its path"]
    - [attach, "", "the nodes of an [existing service](#attach)"]
    - [guarantees, "", "what the service [guarantees](#guarantees)"]
    - [placement, "`replicated`", "`sharded` if each node holds only [a part of the keys](workloads.md#shards)"]
    - [traffic, "", "how the nodes [talk to each other](#traffic)"]
    - [up, "", "what [your own tests](#up) find under `chaosctl up`"]
    - [log, "", "your own [words for a crash](#log) in a node's log"]
    - [tmp, private, "`private` gives each cluster its own `/tmp`; `host` shares that of the host"]
    - [vars, "", "[settings and secrets](#vars) for templates; a string is the default"]

- title: What clients do
  intro: |
    These keys are at the top level too. A key-value service needs `write`, and `read` or `read_all`. An application needs only
    `operations`. See [Descriptions](descriptions.md) and [Applications](../guides/applications.md).
  keys:
    - [write, "", "stores `{{.Value}}` under `{{.Key}}`; a list has steps, such as submit and poll"]
    - [read, "single reads are not tested", "returns the value of `{{.Key}}`"]
    - [read_all, "each key is read", "returns every row of this node"]
    - [delete, "deletes are not tested", "removes `{{.Key}}`"]
    - [swap, "no conditional writes", "stores `{{.Value}}` if `{{.Key}}` has the value `{{.Expected}}`"]
    - [leader, "clients write to all nodes", "returns `true` on the leader, or the leader's number, name or address"]
    - [client, "", "a [persistent client](#client), in place of the requests above"]
    - [operations, "", "what the clients of an application [do](#operations); a list stands for `steps`"]
    - [invariants, "", "what must [stay true](#invariants) in an application"]
    - [all_or_nothing, "damage fails", "`true` fails each [difference in the database](half-done.md); `false` compares nothing"]
    - [all_or_nothing.except, "", "tables or columns that may differ"]
    - [all_or_nothing.strict, "`true`", "`false` lets only damage fail in the other tables"]
    - [drivers, "", "[your own tests](#drivers), such as a k6 script"]
    - [queue, "", "a [partitioned log](#queue)"]
    - [watch, "", "a [change feed](#watch)"]
    - [lock, "", "[locks that expire](#lock)"]
    - [login, "", "steps of each client before its first request, and again after a 401"]
    - [headers, "", "HTTP headers of every request to a role that serves"]
    - [cookies, "returned, unless the service objects", "whether clients return cookies"]
    - [tls, "plain HTTP", "makes requests use [HTTPS](#tls)"]

- title: What a campaign does
  intro: |
    These are the remaining keys of the top level. A **fault file**, for `--fault-file`, has only `faults`. A file for `--known` has only
    `known`, or just its list. See [Descriptions](descriptions.md).
  keys:
    - [defaults, "", "[defaults](#defaults) for the flags of `run`"]
    - [faults, "", "[your own faults](#faults)"]
    - [actions, "", "maintenance, such as a compaction, that a schedule runs beside faults"]
    - [leave, "", "removes `{{.Member.Name}}` from the cluster, for `replace_member`; runs on another node"]
    - [join, "", "adds that member again before it starts; runs on another node"]
    - [known, "", "up to 200 [failures](#known) that neither fail nor stop a campaign"]
    - [regressions, "", "folder of reproducers, relative to the description, that a campaign without `--fault` runs first"]

- title: node
  path: node
  intro: See [Descriptions](descriptions.md) for the order of a start, and [Images](containers.md) for what changes with `image`.
  keys:
    - [command, "required without `image` or `attach`", "starts the node, and stays in the foreground"]
    - [image, "", "container image: a name in Docker, Podman or a registry, or a path such as `./app.tar`"]
    - [port, "`8080`; required for an existing container", "port on which each node listens; `none` for a role with `serves: false` that listens nowhere"]
    - [ports, "", "further ports, for `{{.Ports.NAME}}`"]
    - [env, "", "environment variables of `command`, and of the commands in `init`, `after_start` and `setup`"]
    - [env_file, "", "[files](descriptions.md#env_file) with such variables, relative to the description; `env` wins"]
    - [files, "", "contents of files by their path in the data folder, written before every start"]
    - [user, "", "owns the data folder, and runs `command`, `init` and `setup`"]
    - [init, "", "commands before a node's first start, and after a fault has emptied its folder"]
    - [form_cluster, "", "goes to the first node of a new cluster once all ports are open, until it succeeds"]
    - [after_start, "", "steps on each node after every start, once its port is open"]
    - [ready, "the port is open", "succeeds once the node accepts requests"]
    - [setup, "", "steps on the first node of a new cluster, once all nodes are ready"]
    - [ready_timeout, "`10s`; `1m` with `image`, `init`, `after_start` or `setup`", "limit for the whole start; steps with a `timeout` can raise the default"]
    - [needs_peers, "`false`", "a node cannot start or serve reads alone, so it is not cut off when it restarts"]

- title: roles
  path: roles.NAME
  intro: |
    Each `roles.NAME` has the keys of [`node`](#node), and these. See [Descriptions](descriptions.md). With a Compose file, `port`,
    `needs_peers`, `serves`, `holds_data`, `group` and `restarts` have [other defaults](containers.md).
  keys:
    - [count, "`1`", "number of nodes; the counts replace `--nodes`"]
    - [serves, "`true`, unless `external` or `system`", "clients send their requests to these nodes"]
    - [holds_data, "`true`, unless `optional`, `external` or `port: none`", "each of these nodes stores one of the `copies`"]
    - [depends_on, "", "roles that must be ready and set up before these nodes start"]
    - [group, "", "name shared by roles that replace each other in a failover"]
    - [restarts, "`false`", "these nodes may exit after a fault, and are then started again"]
    - [optional, "`false`", "the other roles must serve while this one is dead, slow or cut off, as with a cache"]
    - [trusted, "`true` for a database or broker behind an application", "the search tests its callers, and not its files and functions"]
    - [system, "", "`postgres`, `mariadb`, `mysql`, `mongodb`, `redis`, `rabbitmq` or `nats`: a new instance of the installed server, in place of `command`; `smtp`: a mail server"]
    - [settings, "", "settings of that server, by their names"]
    - [external, "`false`", "a mock of a third party, which gets only faults on its links"]
    - [public_names, "", "[host names](request-faults.md#public-names) for which the role stands in, such as `api.stripe.com`"]
    - [decrypt, "unless a caller would notice", "the proxy [ends TLS](request-faults.md#when-the-proxy-ends-tls) on the links to this role"]

- title: compose
  path: compose
  intro: See [Compose](containers.md).
  keys:
    - [files, "required", "Compose files; later ones override earlier ones, and `compose.override.yaml` counts only if listed"]
    - [profiles, "`COMPOSE_PROFILES`", "profiles to enable"]
    - [jobs, "", "services that run once and exit, although no other service waits for their end"]
    - [skip, "", "services to leave out"]
    - [ignore, "", "refused keys and mount targets to run without"]

- title: guarantees
  path: guarantees
  intro: |
    **The defaults count:** unless you say otherwise, an acknowledged write must be on the disks of a majority. See
    [Verdicts](verdicts.md), and [Checkers](checkers.md) for what tests each guarantee.

    `--guarantees` takes the same words, with hyphens or underscores, except `copies` and `redelivery`. There, a list such as
    `durable,converges` replaces the guarantees of the system. `synced=false` or `consistency=linearizable` changes only that one.
  keys:
    - [durable, "`true`", "an acknowledged change is never lost"]
    - [copies, "a majority; `1` if sharded, or in an application with several roles that hold data", "nodes that have a change when it is acknowledged; the flag is `--quorum`"]
    - [synced, "`true`", "those copies survive a power cut"]
    - [converges, "`true`", "connected nodes end up with equal contents"]
    - [catches_up, "`true`", "a node that was away gets the changes that it missed"]
    - [bounded, "`true`", "memory, open files and disk space do not grow much faster than the data"]
    - [failover, "`false`", "writes continue while any one node is dead"]
    - [consistency, "`eventual`", "`linearizable` if each key acts as one register; needs `read`"]
    - [read_your_writes, "`false`", "a client sees its own changes on every node"]
    - [survives_stop, "`false`", "with `durable: false`: a crash may lose acknowledged changes, but a clean stop loses none"]
    - [restart_after_disk_error, "`false`", "weakens the checks: after an error of its disk, a node may refuse requests until it is restarted"]
    - [stale_reads, "`false`", "weakens the checks: a node may show a change late, although it has acknowledged it"]
    - [merges_fields, "`false`", "concurrent updates of different fields of a row both survive; only for systems in Go"]
    - [detects_corruption, "`false`", "a node with damaged files never serves wrong data; adds `corrupt_file` to the search"]
    - [rejoins_after_data_loss, "`false`", "a node returns unaided on an empty or older disk; adds `lose_disk` and `revert_disk` to the search"]
    - [isolation, "`serializable`", "of [transactions](workloads.md#transactions); also `read-committed`, `snapshot-isolation` or `strict-serializable`"]
    - [delivery, "`at-least-once` with `queue`, `ordered` or `redelivery`", "of a [queue](workloads.md#queues): `at-least-once`, `exactly-once` or `best-effort`"]
    - [ordered, "`false`; `true` with `queue`", "the messages of each producer are first delivered in their order"]
    - [redelivery, "`5s`", "time within which an unacknowledged message is available again; up to `1h`"]
    - [linearizable, "`false`", "the same as `consistency: linearizable`"]
    - [at_least_once, "as `delivery`", "the same as `delivery: at-least-once`"]
    - [exactly_once, "`false`", "the same as `delivery: exactly-once`"]
    - [unsynced, "`false`", "the opposite of `synced`"]
    - [manual_failover, "`true`", "the opposite of `failover`"]

- title: up
  path: up
  intro: Campaigns ignore these keys. See [chaosctl up](up.md#the-command).
  keys:
    - [env, "", "variables for the command, such as `DATABASE_URL`; the values are templates"]

- title: traffic
  path: traffic
  intro: |
    `true` adds a fault to the search and to `--fault all`, and `false` forbids it. See [Descriptions](descriptions.md).
  keys:
    - [http, "", "nodes send each other HTTP/1 that the proxy can read, so `http_error` applies"]
    - [names, "", "nodes keep resolving each other's host names, so `dns_error` applies"]

- title: log
  path: log
  intro: |
    These words add to the built-in ones. Matching ignores case, and `^` marks the start of a line. See [Descriptions](descriptions.md).
  keys:
    - [crash, "", "words that say that the program has crashed"]
    - [damage, "", "words that say that its data is damaged"]
    - [disk_full, "", "words that say that its disk is full"]

- title: vars
  path: vars.NAME
  intro: |
    Templates use each `vars.NAME` as `{{.Vars.NAME}}`, and `--set NAME=VALUE` changes it. See [Descriptions](descriptions.md).
  keys:
    - [default, "required without `secret`, `env` or `file`", "the value unless the user gives another one"]
    - [values, "any string", "the accepted values"]
    - [help, "", "one line that explains it"]
    - [secret, "`false`", "campaigns do not store the value, and show `[redacted]` in its place; excludes `default` and `values`"]
    - [env, "", "environment variable that has the value"]
    - [file, "", "file that has the value, relative to the description"]

- title: client
  path: client
  intro: See [Persistent clients](clients.md).
  keys:
    - [command, "required, unless `routing` stands alone", "starts the persistent client, such as `python3 client.py`"]
    - [timeout, "`2s`", "how long to wait for a connection, and for a response"]
    - [routing, "`direct`", "`driver` if the client library or a command may send a request to another node than the given one"]

- title: operations
  path: operations.NAME
  intro: |
    Each `operations.NAME` is a [request](#requests) with a new `{{.Key}}` each time, and may also have these keys. See
    [Applications](../guides/applications.md).
  keys:
    - [steps, "", "up to 32 requests in place of one; the first failure ends them"]
    - [values, "", "templates that are expanded once for all steps, for `{{.Values.NAME}}`"]
    - [weight, "`1`", "relative frequency"]
    - [retries, "`0`", "how often a step is sent again after an unknown outcome; up to 100"]
    - [read_only, "`false`", "the operation changes nothing, although it is not a GET"]

- title: invariants
  path: invariants.NAME
  intro: |
    Each `invariants.NAME` is a [request](#requests) whose `result` must be true, and may also have these keys. See
    [Applications](../guides/applications.md).
  keys:
    - [when, "`always`", "`always` must hold even during faults; `eventually` within `--max-recovery` after the load"]
    - [each, "", "name of an operation; after the load, the request reads back each acknowledged one"]
    - [undone_by, "", "operations that remove what the one under `each` has made"]

- title: drivers
  path: drivers.NAME
  intro: Each `drivers.NAME` is a [command](#requests), and may also have this key. See [Drivers](clients.md#drivers).
  keys:
    - [when, "must pass while service is owed", "`always` must pass even during faults; `eventually` does not run during the load"]

- title: queue
  path: queue
  intro: Leave out all four requests to use the methods of the persistent client. See [Queues](workloads.md#queues).
  keys:
    - [partitions, "`1`", "partitions of each log; up to 64"]
    - [groups, "`1`", "consumer groups, each of which must get every record; up to 8"]
    - [declare, "", "creates `{{.Queue}}` with `{{.Partitions}}` partitions, unless it exists"]
    - [produce, "required", "appends `{{.Value}}` to `{{.Partition}}`; `result` finds its offset"]
    - [poll, "required", "fetches records for `{{.Consumer}}` of `{{.Group}}`; `result` finds `{partition, offset, message}`"]
    - [commit, "required", "stores that `{{.Group}}` has consumed `{{.Partition}}` up to and including `{{.Offset}}`"]

- title: watch
  path: watch
  intro: Leave out `events` to use the method `watch` of the persistent client. See [Watches](workloads.md#watches).
  keys:
    - [events, "required", "asks for the changes after `{{.Position}}`; `result` finds the events"]
    - [position, "watchers start at 0", "asks for the position of the last change; needed if the service discards old events"]
    - [delivery, "`exactly-once`", "`at-least-once` if a watcher may get an event again"]

- title: lock
  path: lock
  intro: Leave out `acquire` to use the methods of the persistent client. See [Leases and locks](workloads.md#locks).
  keys:
    - [ttl, "required", "time for which the service grants a lease, from `100ms` to `1m`"]
    - [acquire, "required", "takes the lock `{{.Key}}` for `{{.Owner}}` without waiting; `result` finds the fencing token"]
    - [renew, "", "starts the TTL of `{{.Owner}}` again"]
    - [release, "", "frees the lock if `{{.Owner}}` has it"]

- title: tls
  path: tls
  intro: |
    Paths are relative to the description. A request with `tls: false` stays plain HTTP. See [Descriptions](descriptions.md).
  keys:
    - [ca_file, "those of the host", "certificates of the authorities to trust"]
    - [cert_file, "", "certificate of the client; needs `key_file`"]
    - [key_file, "", "key of that certificate"]
    - [server_name, "`{{.Name}}`; the host of `address` under `attach.nodes`", "name in the certificate of a node"]

- title: defaults
  path: defaults
  intro: |
    Each key presets the [flag of `run`](commands.md) with the same name, such as `--max-recovery`. A flag wins over its key. Numbers and
    durations must be above 0.
  keys:
    - [nodes, "`1`; `3` [with peers](descriptions.md#the-number-of-nodes)", "nodes of a cluster"]
    - [workload, "[follows from the description](workloads.md)", "what clients do"]
    - [writes, "`100`; more in the search", "operations per cycle, including reads"]
    - [concurrency, "`8`; fewer for a slow service", "concurrent clients"]
    - [rate, "each client waits for its response", "operations to start per second"]
    - [faults, "the search", "values of `--fault`; they replace the search, but not `regressions`"]
    - [cycles, "`50`; no limit in the search", "cycles per fault"]
    - [parallel, "`1` with a fault; more in the search", "cycles at a time, each on its own cluster"]
    - [reuse, "`1`", "cycles on one cluster"]
    - [max_recovery, "`5s`; more for a slow service", "time within which the cluster must recover from a fault"]
    - [settle_timeout, "`10s`, and at least `max_recovery`", "time that the nodes may take to agree"]

- title: faults
  path: faults.NAME
  intro: |
    Each `faults.NAME` is a fault for `--fault NAME`, with the parameters `node` (default `any`) and `for` (default `1s`). See
    [Descriptions](descriptions.md).
  keys:
    - [inject, "required", "starts the fault"]
    - [evidence, "required", "succeeds only while the fault is active"]
    - [heal, "required", "ends the fault"]
    - [summary, "", "one line that explains the fault"]
    - [params, "", "parameters for `{{.Params.NAME}}`: each is its default, or has `default`, `values` and `help` as in [`vars`](#vars)"]
    - [weight, "`0`", "use in random schedules: `0` in turn with other faults, `1` also beside them, `2` also repeatedly on its own"]
    - [targets, "", "where the [search](../contributing/search.md) tries the fault, such as `role`, `disk`, `lease` or `link`"]

- title: known
  path: known[]
  intro: |
    A failed campaign prints the entries that accept its failures. Without one of the keys from `disk` to `role`, an entry accepts all values of
    that key. See [Failures](../guides/failures.md).
  keys:
    - [signature, "required", "signature of the failure"]
    - [faults, "", "kinds that must all have had an effect before the failure; needed unless the signature has a message of the service"]
    - [disk, "any", "for a loss: `intact`, `power_cut` or `faulty`"]
    - [writes, "any", "for a loss: `newest`, `old` or `surplus`"]
    - [operation, "any", "the operation of an outage or of the request; `all` for a total outage"]
    - [request, "any", "the guilty request with its roles, as in `api → db: COMMIT`, or `*` for all of `operation`; it needs no `faults`"]
    - [role, "any", "for a failure without a request: the role that its faults have hit"]
    - [note, "", "shown with the failure, such as a link to the bug report"]

- title: attach
  path: attach
  intro: |
    Give `nodes`, `compose` or `kubernetes`. The keys from `unit` to `log` of [`attach.nodes`](#attachnodes) may also stand here, for all
    nodes that lack them. See [Existing services](../guides/existing-services.md).
  keys:
    - [nodes, "", "the [nodes](#attachnodes), numbered from 0, in the order of the roles"]
    - [compose, "", "takes the nodes from a [running Compose project](#attachcompose)"]
    - [kubernetes, "", "takes the nodes from [pods](#attachkubernetes)"]
    - [health, "`node.ready`, or else a read", "succeeds on a healthy node"]
    - [health_interval, "`500ms`", "time between two health checks"]
    - [health_timeout, "the longest of `30s`, `--max-recovery` and `ready_timeout`", "how long the service may stay unhealthy before chaosctl heals everything and stops"]
    - [prefix, "`chaos`", "beginning of all keys that chaosctl writes"]
    - [cleanup, "`delete` removes each key", "removes everything under `{{.Prefix}}`; transactions and queues need it"]

- title: attach.nodes
  path: attach.nodes[]
  intro: |
    Each node needs one of `unit`, `pid_file`, `pids` or `container`. The keys from `unit` to `log` are templates, as in
    `pid_file: /run/kv-{{.Port}}.pid`. See [Existing services](../guides/existing-services.md).
  keys:
    - [address, "its port is `node.port`", "host and port at which clients reach the node; optional for a container"]
    - [host, "this host", "host of the node, as `ssh` takes it"]
    - [name, "`node0`, `node1`, …, or that of its container", "for `{{.Name}}` and `leader`"]
    - [ports, "`node.ports`", "further ports, for `{{.Ports.NAME}}`"]
    - [unit, "", "systemd unit of the node"]
    - [pid_file, "", "file with the id of the node's first process"]
    - [pids, "", "command that prints the ids of the node's processes"]
    - [container, "", "name of the node's container in Docker"]
    - [stop, "`systemctl stop`, `docker stop`, or else SIGTERM", "command that stops the node gracefully"]
    - [start, "`systemctl start`, `docker start`, or else required", "command that starts the node on its data"]
    - [user, "the agent's, or the one that the node ran as", "user who runs `stop` and `start`"]
    - [dir, "the description's folder; `/` on other hosts", "working folder of the commands, and `{{.Dir}}`"]
    - [log, "the unit's journal, or the container's output", "file to check for crashes"]

- title: attach.compose
  path: attach.compose
  intro: See [Existing services](../guides/existing-services.md).
  keys:
    - [project, "required", "name of the Compose project"]
    - [services, "all except completed jobs", "services whose containers are the nodes, in order"]
    - [host, "this host", "host of Docker, as `ssh` takes it"]

- title: attach.kubernetes
  path: attach.kubernetes
  intro: |
    Give `selector` or `selectors`. The kubelet runs the pods, so `attach` takes no `stop`, `start`, `user`, `dir` or `log` with it. See
    [Existing services](../guides/existing-services.md).
  keys:
    - [selector, "", "labels of the pods, such as `app=kv`; the pods are sorted by name"]
    - [selectors, "", "several selectors, in the order of the nodes"]
    - [context, "the current one", "context of `kubectl`"]
    - [namespace, "that of the context", "namespace of the pods"]
    - [container, "the only or default one", "container of the node in each pod"]
    - [agent_image, "`localhost/chaosctl-agent:1`", "image of the agent; need not match the version of chaosctl"]
    - [agent_namespace, "`chaosctl`", "namespace for the pods of the agent; must allow privileged pods"]
