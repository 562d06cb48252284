##@ Test

# gcc is for the race detector. It ignores the code of SQLite, which was translated from C and would take six times as long. By
# default, each program with the detector sleeps for a second before it ends.
RACE := -race -gcflags=modernc.org/...=-race=false
export GORACE := atexit_sleep_ms=0

# The race detector would only slow down the tests of these packages: they compute a lot and start no goroutines, or test other
# processes. The first two have the NATS server, which it would compile for minutes.
SEQUENTIAL := cmd/chaosctl runner/natsengine metrics metrics/check metrics/history metrics/internal/edn reports/site \
	server/internal/chatexport server/internal/fulltext server/internal/merge server/internal/replication/simulation test/arch test/contract \
	test/simservice test/benchpeers internal/sys/vdso internal/tools/conformance
END_TO_END := test/e2e test/deploy test/compat test/drawnservice

# The tests of these packages, and of those below them, need servers of others, a C compiler or optional parts of the kernel, or they
# run whole campaigns. test leaves them to test-integration.
INTEGRATION := chaostest cluster/etcd cluster/nats cluster/postgres cluster/redis cluster/sandbox \
	internal/cluster/agent internal/cluster/hostprobe internal/cluster/ssh internal/sys/callhook internal/sys/daemon internal/sys/tracer internal/sys/vdso \
	internal/tools/conformance runner/phases internal/tools/selftest \
	server/mutant server/internal/migrate server/internal/replication/simulation server/internal/store/postgres \
	test/benchpeers test/commands test/contract test/postgres test/sshhosts

# In these packages, a race would corrupt a history or a fault. test-race-core has them, and test-race all others too.
CONCURRENT := cluster cluster/httpclient internal/sys/proxy internal/runner internal/runner/clients internal/runner/cycle \
	internal/runner/injection internal/runner/liveness internal/sys/diskcalls

# The tests of test/e2e that test runs.
SMOKE := TestFailureExplainsItself TestReproducerOutlivesItsCampaign TestCrashPointsNameTheFirstLoss TestPlainDescribedService TestInterrupt
SMOKE_PATTERN = "$$(printf '^%s$$\n' $(SMOKE) | paste -sd '|')"

# lint includes go vet, which go test would run again for each set of flags.
NO_VET := -vet=off

# The limit only ends a package that hangs. A busy machine needs several times as long as an idle one.
TIMEOUT := -timeout 90m

# LONG is test/long-tests.txt as one pattern. The targets that skip it leave those tests to test-long.
LONG = "$$(sed -nE '/^Test/ s,[^/]+,^(&)$$,gp' test/long-tests.txt | paste -sd '|')"

CORES = $(shell nproc)

packages_except = go list ./... | grep -vxF $(addprefix -e chaosctl/,$(1))

# Tests start Python often, and the shim of a version manager such as pyenv makes each start ten times as slow.
WITHOUT_SHIM = PATH="$$(python3 -c 'import sys; print(sys.executable)' 2>/dev/null | grep -vxF "$$(type -P python3)" | sed 's|/[^/]*$$|:|')$$PATH"

# go_test takes the format of the output. It writes the log bin/TARGET.jsonl, which .ci/stages reads.
go_test = $(WITHOUT_SHIM) $(GOTESTSUM) --format $(1) --hide-summary skipped --jsonfile bin/$@.jsonl -- -count 1 $(NO_VET) $(BUILD_FLAGS) $(TIMEOUT)

test test-unit test-smoke: NEEDS += ip pgrep python3 curl mke2fs
test-race-core: NEEDS += ip pgrep python3 curl mke2fs gcc
test-e2e test-integration test-release test-releases test-race test-sweeps: NEEDS += \
	nft sshd sudo ip pgrep gcc python3 python3-venv python3-psycopg2 python3-psycopg python3-pytest python3-redis strace mke2fs \
	shellcheck nodejs npm elvish fish zsh initdb mariadbd etcd redis-server nats-server rabbitmq-server curl prometheus systemd-analyze chromium newuidmap \
	$(call missing_packages,grpc)

# The campaigns of test-smoke mostly wait, so they run beside the unit tests.
.PHONY: test
test: deps ## run the unit tests, and a short set on real processes
	@$(MAKE) --no-print-directory --keep-going --jobs 2 test-unit test-smoke || failed=1; \
	$(MAKE) --no-print-directory count-skips; \
	exit $${failed:-0}

.PHONY: count-skips
count-skips:
	@.ci/count-skips bin/test-{unit,smoke}.jsonl

# Tests often wait for a server, so two more than there are cores keep the machine busy.
.PHONY: test-unit
test-unit: deps build $(GOTESTSUM) ## run only the unit tests
	@packages="$$(go list ./... | grep -vE $(foreach package,$(END_TO_END) $(INTEGRATION),-e '^chaosctl/$(package)(/|$$)'))"; \
	CGO_ENABLED=0 $(call go_test,pkgname) -p $$(($(CORES) + 2)) -parallel 2 -skip $(LONG) $$packages

.PHONY: test-smoke
test-smoke: deps build $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel $$(($(CORES) + 1)) -run $(SMOKE_PATTERN) ./test/e2e

# Check the layers, the links of the manual, and the Go API of the newest release.
.PHONY: test-structure
test-structure: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,pkgname) -skip '^TestReleases$$|'$(LONG) ./test/arch ./test/compat

.PHONY: test-race-core
test-race-core: deps build $(GOTESTSUM)
	@CGO_ENABLED=1 $(call go_test,pkgname) $(RACE) -p $$(($(CORES) + 1)) -parallel 2 -skip $(LONG) $(addprefix ./,$(CONCURRENT))

# test/e2e begins with tests that run one at a time, which leaves room for a second package.
.PHONY: test-e2e
test-e2e: deps build $(GOTESTSUM) $(NFPM) ## run the programs with each real part once
	@CGO_ENABLED=0 $(call go_test,testname) -p 2 -parallel $$(($(CORES) + 2)) -skip $(LONG)'|'$(SMOKE_PATTERN) \
		$(addprefix ./,$(filter-out test/compat,$(END_TO_END)))

.PHONY: test-integration
test-integration: deps build $(GOTESTSUM) ## test the packages that need other servers, or optional parts of the kernel
	@CGO_ENABLED=0 $(call go_test,pkgname) -p $$(($(CORES) + 1)) -parallel 2 -skip $(LONG) $(INTEGRATION:%=./%/...)

.PHONY: test-release
test-release: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel $$(($(CORES) + 2)) -run '^TestReleases$$' -skip $(LONG) ./test/compat

# The targets that test-long runs. .github/workflows/ci.yml gives each a job.
LONG_PARTS := test-sweeps test-releases test-race test-examples test-sdk simulate fuzz

.PHONY: test-long
test-long: ## run what .ci/run leaves out; LONG_PARTS selects some
	@.ci/stages $(LONG_PARTS)

.PHONY: test-sweeps
test-sweeps: deps build $(GOTESTSUM) $(NFPM)
	@CGO_ENABLED=0 $(call go_test,testname) -p 1 -parallel 4 -run $(LONG) $(addprefix ./,$(filter-out test/compat,$(END_TO_END)) $(SEQUENTIAL))

.PHONY: test-releases
test-releases: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel 4 -run $(LONG) ./test/compat

# test-race has all packages that the two targets above lack, and includes their long tests.
# Run the tests of concurrent code with the race detector.
.PHONY: test-race
test-race: deps build $(GOTESTSUM)
	@race='$(RACE)'; type -P gcc >/dev/null || { race=; echo "test-race: gcc is missing: testing without the race detector"; }; \
	packages="$$($(call packages_except,$(END_TO_END) $(SEQUENTIAL)))"; \
	$(call go_test,pkgname) $$race -p $$(($(CORES) + 1)) -parallel 2 $$packages

# Flags of go test, such as COMPAT='-run TestReleases/492d6fd2'.
COMPAT :=

.PHONY: compat
compat: NEEDS += initdb curl python3 python3-pytest python3-redis etcd redis-server sshd sudo ip pgrep
compat: deps $(GOTESTSUM) ## check that programs and data of released commits still work
	@CGO_ENABLED=0 $(GOTESTSUM) --format testname --jsonfile bin/test-compat.jsonl -- -count 1 $(NO_VET) $(BUILD_FLAGS) -parallel 3 $(TIMEOUT) ./test/compat $(COMPAT)

.PHONY: test-examples
test-examples: NEEDS += etcd
test-examples: deps $(GOTESTSUM) ## test the module in examples/
	@cd examples && CGO_ENABLED=0 ../$(GOTESTSUM) --format pkgname --jsonfile ../bin/test-examples.jsonl -- -count 1 $(NO_VET) $(BUILD_FLAGS) $(TIMEOUT) ./...

# Build the TypeScript SDK and test it against a real server.
.PHONY: test-sdk
test-sdk: NEEDS := nodejs npm
test-sdk: deps build
	@cd sdk/typescript && npm ci --no-audit --no-fund --silent && AI_MEMORY_BIN="$(abspath bin/ai-memory)" npm --silent test

.PHONY: test-site
test-site: NEEDS := nodejs npm chromium
test-site: deps build ## check the pages of chaosctl report and run --ui in a browser
	@bin/chaosctl report --out bin/test-site reports/testdata >/dev/null
	@cd test/browser && npm ci --no-audit --no-fund --silent && SITE="$(abspath bin/test-site)" RUN="$(abspath reports/testdata/example)" \
		CHAOSCTL="$(abspath bin/chaosctl)" CHROMIUM="$$(type -P chromium)" npm --silent test

# The histories are the same ones each time. A failure prints the command that repeats it. Explore new seeds with:
# make simulate SIMULATE='-for 10m'.
SIMULATE := -seeds 25000

# Replicate between simulated nodes with random faults.
.PHONY: simulate
simulate:
	@CGO_ENABLED=0 go test $(NO_VET) $(BUILD_FLAGS) ./server/internal/replication/simulation -run 'TestHistories$$' -count 1 -v -timeout 24h $(SIMULATE)
