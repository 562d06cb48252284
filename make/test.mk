# Runs the stages of .ci/run and of test-long. Marks in the tests decide which stage has which test.

##@ Test

# The build tags of a stage, with commas between them. They select only tests, so all stages share the compiled packages of the programs.
TAGS :=

# lint includes go vet, which go test would run again for each set of flags. The timeout only ends a package that hangs: a busy machine
# needs several times as long as an idle one.
TEST_FLAGS = -vet=off $(BUILD_FLAGS) -tags '$(TAGS)' -timeout 90m

# Go skips a package whose tests have passed with the same code, files and variables. It does not see what a child process reads, such
# as a script. So -skip, which is a part of Go's key, gets a pattern that matches no test: a hash of all files but Go's, the manual's and
# those of testscript, which a test reads itself. Tests that build programs or read the repository with tools are never skipped: they have
# a build tag, or the mark "//ci:cache never".
OTHER_INPUTS = $(shell git ls-files -z --cached --others --exclude-standard -- ':!*.go' ':!*.md' ':!*.txtar' | xargs -0 sha256sum 2>/dev/null | sha256sum | cut -c-16)
CACHED       = -skip inputs-$(OTHER_INPUTS)
UNCACHED    := -count 1

# gcc is for the race detector. It ignores the code of SQLite, which was translated from C and would take six times as long. By
# default, each program with the detector sleeps for a second before it ends.
RACE := -race -gcflags=modernc.org/...=-race=false
RACE_EXEC := '$(abspath .ci/exec-with-race)'
export GORACE := atexit_sleep_ms=0

CORES = $(shell nproc)

# packages_with lists the packages in which a line of a test file begins with a text. An empty list would test only the root package.
packages_with = $(or $(sort $(patsubst %/,./%,$(dir $(shell git grep --untracked -l '^$(1)' -- '*_test.go')))),$(error no test file has $(1)))

# tested_packages_but prints the packages with tests, apart from those of packages_with.
tested_packages_but = go list -tags '$(TAGS)' -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./... | \
	grep -vxF $(patsubst ./%,-e chaosctl/%,$(call packages_with,$(1)))

# The tests of earlier releases have a stage of their own: compat.
E2E_PACKAGES = $(filter-out ./test/suites/compat,$(call packages_with,//go:build e2e))

# Tests start Python often, and the shim of a version manager such as pyenv makes each start ten times as slow.
WITHOUT_SHIM = PATH="$$(python3 -c 'import sys; print(sys.executable)' 2>/dev/null | grep -vxF "$$(type -P python3)" | sed 's|/[^/]*$$|:|')$$PATH"

# go_test takes the format of the output. It writes a log such as bin/test-unit.jsonl, which .ci/stages reads.
go_test = $(WITHOUT_SHIM) "$(abspath $(GOTESTSUM))" --format $(1) --hide-summary skipped \
	--jsonfile "$(abspath bin)/test-$(@:test-%=%).jsonl" -- $(TEST_FLAGS)

test test-unit test-structure test-smoke: NEEDS += ip pgrep python3 curl mke2fs
test-race-core: NEEDS += ip pgrep python3 curl mke2fs gcc
test-setup test-e2e test-integration test-race test-sweeps compat: NEEDS += \
	nft sshd sudo ip pgrep gcc python3 python3-venv python3-psycopg2 python3-psycopg python3-pytest python3-redis strace mke2fs \
	shellcheck nodejs npm elvish fish zsh initdb pgbouncer mariadbd etcd redis-server nats-server rabbitmq-server curl prometheus systemd-analyze chromium newuidmap \
	mongod $(call missing_packages,grpc)

# Stages that run at the same time must not install or build the same thing.
.PHONY: test-setup
test-setup: deps
	@$(MAKE) --no-print-directory --jobs 2 build $(GOTESTSUM)

# The campaigns of test-smoke mostly wait, so they run beside the unit tests.
.PHONY: test
test: deps ## run the unit tests, and a short set on real processes
	@$(MAKE) --no-print-directory --keep-going --jobs 2 test-smoke test-structure test-unit || failed=1; \
	.ci/count-skips bin/test-{unit,structure,smoke}.jsonl; \
	exit $${failed:-0}

# Tests often wait for a server, so two more than there are cores keep the machine busy.
.PHONY: test-unit
test-unit: deps build $(GOTESTSUM) ## run only the unit tests and the Example functions
	@CGO_ENABLED=0 $(call go_test,pkgname) $(CACHED) -p $$(($(CORES) + 2)) -parallel 2 $$($(call tested_packages_but,//ci:cache never))

.PHONY: test-structure
test-structure: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,pkgname) $(UNCACHED) -parallel 2 $(call packages_with,//ci:cache never)

.PHONY: test-smoke
test-smoke: TAGS := e2e
test-smoke: deps build $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) $(UNCACHED) -parallel $$(($(CORES) + 1)) -run 'Smoke$$' ./test/suites/e2e

.PHONY: test-examples
test-examples: NEEDS += etcd
test-examples: deps $(GOTESTSUM) ## test the module in examples/
	@cd examples && CGO_ENABLED=0 $(IN_WORKSPACE) $(call go_test,pkgname) $(UNCACHED) ./...

.PHONY: test-race-core
test-race-core: deps build $(GOTESTSUM) ## test the packages that run cycles with the race detector
	@CGO_ENABLED=1 $(call go_test,pkgname) $(UNCACHED) $(RACE) -exec $(RACE_EXEC) -p $$(($(CORES) + 1)) -parallel 2 $(call packages_with,//ci:race always)

# test/suites/e2e begins with tests that run one at a time, which leaves room for a second package.
.PHONY: test-e2e
test-e2e: TAGS := e2e
test-e2e: deps build $(GOTESTSUM) ## run the programs with each real part once
	@CGO_ENABLED=0 $(call go_test,testname) $(UNCACHED) -p 2 -parallel $$(($(CORES) + 2)) -skip 'Smoke$$' $(E2E_PACKAGES)

.PHONY: test-integration
test-integration: TAGS := integration
test-integration: deps build $(GOTESTSUM) ## test the packages that need other servers, or optional parts of the kernel
	@CGO_ENABLED=0 $(call go_test,pkgname) $(UNCACHED) -p $$(($(CORES) + 1)) -parallel 2 $(call packages_with,//go:build integration)

.PHONY: test-site
test-site: NEEDS := nodejs npm chromium
test-site: deps build ## check the pages of chaosctl report and run --ui in a browser
	@bin/chaosctl report --out bin/test-site reports/testdata >/dev/null
	@cd test/suites/browser && npm ci --no-audit --no-fund --silent && SITE="$(abspath bin/test-site)" RUN="$(abspath reports/testdata/example)" \
		CHAOSCTL="$(abspath bin/chaosctl)" CHROMIUM="$$(type -P chromium)" npm --silent test

# Flags of go test, such as COMPAT='-run TestReleases/47450916'.
COMPAT :=

.PHONY: compat
compat: TAGS := e2e,long
compat: deps $(GOTESTSUM) ## check that the stored files of each release still open
	@CGO_ENABLED=0 $(call go_test,testname) $(UNCACHED) -parallel $$(($(CORES) + 2)) ./test/suites/compat $(COMPAT)

# The targets that test-long runs. .github/workflows/ci.yml gives each a job.
LONG_PARTS := test-sweeps compat test-race test-sdk simulate fuzz

.PHONY: test-long
test-long: ## run what .ci/run leaves out; LONG_PARTS selects some
	@.ci/stages $(LONG_PARTS)

# Run all tests, also the long ones, of the packages that test-race leaves out.
.PHONY: test-sweeps
test-sweeps: TAGS := integration,e2e,long
test-sweeps: deps build $(GOTESTSUM) $(NFPM)
	@CGO_ENABLED=0 $(call go_test,testname) $(UNCACHED) -p 1 -parallel 4 $(E2E_PACKAGES) $(call packages_with,//ci:race never)

# Run all unit and integration tests, also the long ones, with the race detector. It would compile packages without tests for nothing.
.PHONY: test-race
test-race: TAGS := integration,long
test-race: deps build $(GOTESTSUM)
	@race='$(RACE)'; type -P gcc >/dev/null || { race=; echo "test-race: gcc is missing: testing without the race detector"; }; \
	$(call go_test,pkgname) $(UNCACHED) $$race -exec "$(RACE_EXEC)" -p $$(($(CORES) + 1)) -parallel 2 $$($(call tested_packages_but,//ci:race never))

# Build the TypeScript SDK and test it against a real server.
.PHONY: test-sdk
test-sdk: NEEDS := nodejs npm
test-sdk: deps build
	@cd sdk/typescript && npm ci --no-audit --no-fund --silent && AI_MEMORY_BIN="$(abspath bin/ai-memory)" npm --silent test

# The histories are the same ones each time. A failure prints the command that repeats it. Explore new seeds with:
# make simulate SIMULATE='-for 10m'.
SIMULATE := -seeds 25000

# Replicate between simulated nodes with random faults.
.PHONY: simulate
simulate: TAGS := integration,long
simulate:
	@CGO_ENABLED=0 go test $(TEST_FLAGS) $(UNCACHED) -timeout 24h ./server/internal/replication/simulation -run 'TestHistories$$' -v $(SIMULATE)
