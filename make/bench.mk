# Measures chaosctl and the memory server. docs/project/benchmarks.md has the results.

# Run the benchmarks of all packages.
.PHONY: bench
bench:
	@go test -tags integration,e2e -run '^$$' -bench . -benchmem ./...

# Flags of the benchmarks below, such as BENCH='--rounds 1'.
BENCH :=

# Measure how long each stage of a cycle takes.
.PHONY: bench-cycle
bench-cycle: NEEDS := iptables
bench-cycle: deps build
	@go run ./test/bench/benchcycle $(BENCH)

# Measure what workers gain, and what the engine costs.
.PHONY: bench-scale
bench-scale: NEEDS := iptables
bench-scale: deps build
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/bench/benchscale/...
	@exec bin/benchscale $(BENCH)

# Compare chaosctl bench through a persistent client with the same driver in a plain loop.
.PHONY: bench-client
bench-client: NEEDS += python3 $(call missing_packages,zookeeper)
bench-client: deps build
	@python3 test/bench/benchclient/bench.py $(BENCH)

# Compare the search with that of other builds in five minutes. BENCH=-full measures the time to bugs.
.PHONY: bench-search
bench-search: NEEDS += $(if $(findstring -full,$(BENCH)),$(LIBRARY_NEEDS) $(APPLICATION_NEEDS))
bench-search: deps build
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/bench/benchsearch
	@exec bin/benchsearch $(BENCH)

# Check that the search finds the public bugs, and not their symptoms in fixed versions.
.PHONY: bench-bugs
bench-bugs: BENCH = -full -builds bin/chaosctl -bugs '^public/' -seeds 3 -for 10m -controls $(BENCH_BUGS)
bench-bugs: bench-search

# Sweep 30 everyday commands as an ordinary user, who needs a JDK, cargo and sponge.
.PHONY: bench-commands
bench-commands: NEEDS += python3 python3-venv npm sqlite3 ed rsync gcc
bench-commands: deps build $(TOOLS)/commands/installed
	@PATH="$$PATH:$$(go env GOROOT)/bin" test/suites/commands/everyday bin/chaosctl $(TOOLS)/commands

# Measure what a crash point costs on databases of three sizes.
.PHONY: bench-migrations
bench-migrations: NEEDS += initdb mariadbd
bench-migrations: deps build
	@test/suites/migrations/cost bin/chaosctl

# Flags of the table, such as SYSTEMS='--systems etcd --cycles 10'.
SYSTEMS :=

# Run each built-in system through four faults, and print a table of the results.
.PHONY: systems
systems: NEEDS += initdb etcd redis-server nats-server
systems: deps build
	@go build -o bin/systemtable ./test/bench/systemtable
	@exec bin/systemtable $(SYSTEMS)
