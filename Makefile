# Versions of the tools that targets install into bin/tools.
GOLANGCI_LINT_VERSION := v2.15.0
GOVULNCHECK_VERSION   := v1.9.0
GOTESTSUM_VERSION     := v1.13.0
NFPM_VERSION          := v2.48.0
RUFF_VERSION          := 0.17.8
MYPY_VERSION          := 2.5.0
ACTIONLINT_VERSION    := v1.7.12
JSONSCHEMA_VERSION    := 0.39.0

SHELL       := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

TOOLS         := bin/tools
GOLANGCI_LINT := $(TOOLS)/golangci-lint-$(GOLANGCI_LINT_VERSION)/golangci-lint
GOVULNCHECK   := $(TOOLS)/govulncheck-$(GOVULNCHECK_VERSION)/govulncheck
GOTESTSUM     := $(TOOLS)/gotestsum-$(GOTESTSUM_VERSION)/gotestsum
NFPM          := $(TOOLS)/nfpm-$(NFPM_VERSION)/nfpm
ACTIONLINT    := $(TOOLS)/actionlint-$(ACTIONLINT_VERSION)/actionlint
PYTHON_TOOLS  := $(TOOLS)/ruff-$(RUFF_VERSION)-mypy-$(MYPY_VERSION)-jsonschema-$(JSONSCHEMA_VERSION)/bin

# Programs that targets need besides Go, git and make. Unless deps says otherwise, their Debian packages have the same names.
NEEDS := iptables jq

# Where install puts the files. A package builder sets DESTDIR, which is put before every path.
PREFIX  ?= /usr/local
DESTDIR ?=

# These files of deploy/ go to share/chaosctl, from where users copy them.
SHARED := crontab prometheus/chaosctl.rules.yml grafana/chaosctl.json

# The manual and the examples go to share/doc/chaosctl under the same paths, so that their links work and the help can name them.
MANUAL = README.md CHANGELOG.md SECURITY.md CONTRIBUTING.md LICENSE \
	$(shell find docs examples \( -name runs -o -name '.*' -o -name __pycache__ -o -name '*.tar' \) -prune -o -type f -print)

INSTALLED = $(addprefix share/doc/chaosctl/,$(MANUAL)) $(addprefix share/chaosctl/,$(notdir $(SHARED))) share/doc/chaosctl/copyright \
	lib/systemd/system/chaosctl.service lib/systemd/system/chaosctl.timer $(foreach program,chaosctl ai-memory, \
	bin/$(program) share/man/man1/$(program).1 share/bash-completion/completions/$(program) \
	share/zsh/site-functions/_$(program) share/fish/vendor_completions.d/$(program).fish)

# Debian keeps the programs of the PostgreSQL server out of the PATH.
POSTGRES_BIN := $(lastword $(wildcard /usr/lib/postgresql/*/bin))

.PHONY: help
help:
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sort | awk -F ':.*## ' '{ printf "make %-13s %s\n", $$1, $$2 }'

# python3-* are not programs, but modules of Python. policy-rc.d keeps Debian from starting the services of the packages.
.PHONY: deps
deps: ## install missing Debian packages as root, otherwise list them
	@missing=""; \
	for program in $(NEEDS); do \
		if [ $$program = python3-venv ]; then python3 -c 'import ensurepip' 2>/dev/null && continue; fi; \
		if [[ $$program = python3-* && $$program != python3-venv ]]; then /usr/bin/python3 -c "import $${program#python3-}" 2>/dev/null && continue; fi; \
		PATH="$$PATH:/usr/sbin:/sbin:$(POSTGRES_BIN)" type -P "$$program" >/dev/null || missing="$$missing $$program"; \
	done; \
	packages="$$(sed 's/ gcc/ gcc libc6-dev/; s/ etcd/ etcd-server/; s/ sshd/ openssh-server/; s/ ip\b/ iproute2/; s/ pgrep/ procps/; s/ newuidmap/ uidmap/; s/ nft/ nftables/; s/ initdb/ postgresql/; s/ mariadbd/ mariadb-server/; s/ systemd-analyze/ systemd/; s/ linux.uml/ user-mode-linux/; s/ mke2fs/ e2fsprogs/' <<<"$$missing")"; \
	if [ -z "$$missing" ]; then exit 0; fi; \
	if [ "$$(id -u)" = 0 ] && [ -w /usr/sbin ] && type -P apt-get >/dev/null; then \
		echo "deps: installing$$packages"; \
		policy=/usr/sbin/policy-rc.d; \
		if [ ! -e $$policy ]; then trap "rm $$policy" EXIT; printf '#!/bin/sh\nexit 101\n' >$$policy; chmod +x $$policy; fi; \
		apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends $$packages >/dev/null && exit 0; \
	fi; \
	echo "deps: missing$$missing: install them with: sudo apt-get install$$packages"

# The tag removes the document generator of urfave/cli, which would slow down each start by 0.4 ms. Tests use the same flags where
# they can, also in test/gobuild, so that Go compiles each package once.
BUILD_FLAGS := -trimpath -tags urfave_cli_no_docs

.PHONY: build
build: ## build static binaries of chaosctl and ai-memory in bin/
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./cmd/...

.PHONY: run
run: deps build ## build everything and run 50 cycles of kill_primary_mid_write
	bin/chaosctl run --fault kill_primary_mid_write --cycles 50

# With sudo, Go is often missing. Then install takes the programs that exist.
.PHONY: install
install: ## install programs, the manual, completions and systemd units in PREFIX (/usr/local)
	@if type -P go >/dev/null || [ ! -x bin/chaosctl ]; then $(MAKE) --no-print-directory build; fi
	@$(MAKE) --no-print-directory install-files

# The folder with the programs to install. Those in bin/ print the manual pages and completions, because they run on this machine.
PROGRAMS := bin

.PHONY: install-files
install-files:
	@to="$(DESTDIR)$(PREFIX)"; \
	for program in chaosctl ai-memory; do \
		install -D -m 755 $(PROGRAMS)/$$program "$$to/bin/$$program"; \
		bin/$$program man | install -D -m 644 /dev/stdin "$$to/share/man/man1/$$program.1"; \
		bin/$$program completions bash | install -D -m 644 /dev/stdin "$$to/share/bash-completion/completions/$$program"; \
		bin/$$program completions zsh | install -D -m 644 /dev/stdin "$$to/share/zsh/site-functions/_$$program"; \
		bin/$$program completions fish | install -D -m 644 /dev/stdin "$$to/share/fish/vendor_completions.d/$$program.fish"; \
	done; \
	for unit in chaosctl.service chaosctl.timer; do \
		sed 's|/usr/local/|$(PREFIX)/|' deploy/systemd/$$unit | install -D -m 644 /dev/stdin "$$to/lib/systemd/system/$$unit"; \
	done; \
	for file in $(SHARED); do \
		sed 's|/usr/local/|$(PREFIX)/|' deploy/$$file | install -D -m 644 /dev/stdin "$$to/share/chaosctl/$${file##*/}"; \
	done; \
	for file in $(MANUAL); do \
		if [ -x $$file ]; then mode=755; else mode=644; fi; \
		install -D -m $$mode $$file "$$to/share/doc/chaosctl/$$file"; \
	done; \
	install -D -m 644 LICENSE "$$to/share/doc/chaosctl/copyright"

.PHONY: uninstall
uninstall: ## remove what install installed
	@rm -f $(foreach file,$(INSTALLED),"$(DESTDIR)$(PREFIX)/$(file)")
	@find "$(DESTDIR)$(PREFIX)"/share/{,doc/}chaosctl -type d -empty -delete 2>/dev/null || true

# What dist builds, and where. Without VERSION, the source and the commit give the version.
ARCHES  := amd64 arm64
FORMATS := tar.gz deb rpm image
DIST    := bin/dist
VERSION :=

.PHONY: dist
dist: build $(NFPM) ## build archives, .deb and .rpm packages, the agent's image, and their checksums in bin/dist
	@ARCHES='$(ARCHES)' FORMATS='$(FORMATS)' DIST='$(DIST)' VERSION='$(VERSION)' NFPM='$(NFPM)' BUILD_FLAGS='$(BUILD_FLAGS)' deploy/package/build

.PHONY: mutants
mutants: ## build ai-memory-mutant, a server with deliberate bugs, in bin/
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ai-memory-mutant ./server/mutant

# Flags of the self-test, such as SELFTEST='--seeds 1 --for 2m'.
SELFTEST :=

.PHONY: selftest
selftest: deps build mutants ## test chaosctl with servers that have deliberate bugs, and with a healthy one
	@bin/chaosctl selftest $(SELFTEST)

# gcc is for the race detector. It ignores the code of SQLite, which was translated from C and would take six times as long. By
# default, each program with the detector sleeps for a second before it ends.
.PHONY: wheel
wheel: NEEDS := python3 python3-venv
wheel: deps $(PYTHON_TOOLS)/mypy ## build the package pytest-chaosctl, the fixture for plain pytest, in bin/dist
	@$(PYTHON_TOOLS)/pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir $(DIST) ./internal/tools/up/python
	@ls $(DIST)/pytest_chaosctl-*.whl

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
.PHONY: test-unit test-quick
test-quick: test-unit
test-unit: deps build $(GOTESTSUM) ## run only the unit tests
	@packages="$$(go list ./... | grep -vE $(foreach package,$(END_TO_END) $(INTEGRATION),-e '^chaosctl/$(package)(/|$$)'))"; \
	CGO_ENABLED=0 $(call go_test,pkgname) -p $$(($(CORES) + 2)) -parallel 2 -skip $(LONG) $$packages

.PHONY: test-smoke
test-smoke: deps build $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel $$(($(CORES) + 1)) -run $(SMOKE_PATTERN) ./test/e2e

.PHONY: test-structure
test-structure: deps $(GOTESTSUM) ## check the layers, the links of the manual, and the Go API of the newest release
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
test-integration: deps build $(GOTESTSUM) ## test the packages that need servers of others, or optional parts of the kernel
	@CGO_ENABLED=0 $(call go_test,pkgname) -p $$(($(CORES) + 1)) -parallel 2 -skip $(LONG) $(INTEGRATION:%=./%/...)

.PHONY: test-release
test-release: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel $$(($(CORES) + 2)) -run '^TestReleases$$' -skip $(LONG) ./test/compat

# The targets that test-long runs. .github/workflows/ci.yml gives each a job.
LONG_PARTS := test-sweeps test-releases test-race test-examples test-sdk simulate fuzz

.PHONY: test-long
test-long: ## run what .ci/run leaves out: sweeps, older releases, the race detector, fuzzers; LONG_PARTS selects some
	@.ci/stages $(LONG_PARTS)

# The targets that test-weekly runs. .github/workflows/weekly.yml gives each a job.
WEEKLY_PARTS := test-accidents test-assertions test-commands test-containers test-half-done test-judge test-junit test-kernel \
	test-libraries test-liveness test-migrations test-protocols test-runtimes test-systems replay-bugs selftest

.PHONY: test-weekly
test-weekly: ## run what test-long leaves out too: real services, clients, kernels and bugs; WEEKLY_PARTS selects some
	@.ci/stages $(WEEKLY_PARTS)

.PHONY: test-sweeps
test-sweeps: deps build $(GOTESTSUM) $(NFPM)
	@CGO_ENABLED=0 $(call go_test,testname) -p 1 -parallel 4 -run $(LONG) $(addprefix ./,$(filter-out test/compat,$(END_TO_END)) $(SEQUENTIAL))

.PHONY: test-releases
test-releases: deps $(GOTESTSUM)
	@CGO_ENABLED=0 $(call go_test,testname) -parallel 4 -run $(LONG) ./test/compat

# test-race has all packages that the two targets above lack, and includes their long tests.
.PHONY: test-race
test-race: deps build $(GOTESTSUM) ## run the tests of concurrent code with the race detector
	@race='$(RACE)'; type -P gcc >/dev/null || { race=; echo "test-race: gcc is missing: testing without the race detector"; }; \
	packages="$$($(call packages_except,$(END_TO_END) $(SEQUENTIAL)))"; \
	$(call go_test,pkgname) $$race -p $$(($(CORES) + 1)) -parallel 2 $$packages

# Flags of go test, such as COMPAT='-run TestReleases/492d6fd2'.
COMPAT :=

.PHONY: compat
compat: NEEDS += initdb curl python3 python3-pytest python3-redis etcd redis-server sshd sudo ip pgrep
compat: deps $(GOTESTSUM) ## check that programs and data of released commits still work
	@CGO_ENABLED=0 $(GOTESTSUM) --format testname --jsonfile bin/test-compat.jsonl -- -count 1 $(NO_VET) $(BUILD_FLAGS) -parallel 3 $(TIMEOUT) ./test/compat $(COMPAT)

# The folders in examples/systems to test, and the cycles per fault.
RECIPES := $(notdir $(patsubst %/packages,%,$(wildcard examples/systems/*/packages)))
CYCLES  := 1

# The packages of some recipes that are not installed.
missing_packages = $(shell for package in $$(cat /dev/null $(1:%=examples/systems/%/packages)); do \
	dpkg-query -W -f '$${Status}' $$package 2>/dev/null | grep -q 'ok installed' || echo $$package; done)

.PHONY: test-systems
test-systems: NEEDS += $(call missing_packages,$(RECIPES))
test-systems: deps build ## install real services, and run each recipe in examples/systems through four faults
	@CYCLES=$(CYCLES) examples/systems/test.sh bin/chaosctl $(addprefix examples/systems/,$(RECIPES))

# The files in test/containers/parts to run.
PARTS := $(notdir $(wildcard test/containers/parts/*))

.PHONY: test-containers
test-containers: NEEDS += etcd curl ip pgrep openssl
test-containers: deps build ## unpack real Docker and Kubernetes, and test services on them; needs root and micromamba
	@for part in $(PARTS); do test/containers/parts/$$part; done

# A regular expression for the trials of test/kernel/guest/trials to run, such as KERNEL='^root .*partition'.
KERNEL :=

.PHONY: test-kernel
test-kernel: NEEDS := mmdebstrap linux.uml mke2fs
test-kernel: deps build ## boot Debian's kernel with systemd and cgroups v2, and try each mechanism in it; needs root
	@test/kernel/run '$(KERNEL)'

TRIALS := 200

.PHONY: test-accidents
test-accidents: NEEDS += nft sshd ip pgrep curl systemd-analyze
test-accidents: deps $(GOTESTSUM) ## check in TRIALS (200) random accidents that an existing service and its hosts end as they began
	@CHAOSCTL_E2E_ACCIDENTS=$(TRIALS) CGO_ENABLED=0 $(GOTESTSUM) --format testname -- -count 1 $(NO_VET) $(BUILD_FLAGS) -parallel 4 $(TIMEOUT) ./test/e2e -run TestAccidents

RUNTIMES := go java tokio uvloop node

.PHONY: test-runtimes
test-runtimes: NEEDS += python3 python3-venv
test-runtimes: deps build ## check without root that power cuts find a missing sync in five runtimes; needs a JDK, cargo and micromamba
	@test/runtimes/run bin/chaosctl $(RUNTIMES)

$(TOOLS)/commands/installed: | deps
	@python3 -m venv --clear $(@D)
	@$(@D)/bin/pip install --quiet --disable-pip-version-check black==26.12.0 ruff==0.17.8 uv==0.14.0
	@npm install --prefix $(@D) --no-audit --no-fund --silent prettier@3.10.3 eslint@8.57.1
	@touch $(@D)/go.mod # or else the Go files of a package of npm would belong to this module
	@touch $@

.PHONY: test-commands
test-commands: NEEDS += python3 python3-venv npm perl sqlite3 strace
test-commands: deps build $(TOOLS)/commands/installed ## sweep the crash points of twelve real tools, and of five before and after their fix
	@PATH="$$PATH:$$(go env GOROOT)/bin" test/commands/real-tools bin/chaosctl $(TOOLS)/commands
	@test/commands/fixed-tools bin/chaosctl $(TOOLS)/fixed

.PHONY: bench-commands
bench-commands: NEEDS += python3 python3-venv npm sqlite3 ed rsync gcc
bench-commands: deps build $(TOOLS)/commands/installed ## sweep 30 everyday commands as an ordinary user, who needs a JDK, cargo and sponge
	@PATH="$$PATH:$$(go env GOROOT)/bin" test/commands/everyday bin/chaosctl $(TOOLS)/commands

$(TOOLS)/migrations/installed: | deps
	@/usr/bin/python3 -m venv --clear $(@D)
	@$(@D)/bin/pip install --quiet --disable-pip-version-check django==5.2.20 alembic==1.20.1 'psycopg[binary]==3.3.11'
	@npm install --prefix $(@D) --no-audit --no-fund --silent \
		knex@3.3.0 sequelize@6.37.8 sequelize-cli@6.6.5 node-pg-migrate@7.9.1 pg@8.23.1 mysql2@3.27.0
	@touch $@

.PHONY: test-migrations
test-migrations: NEEDS += python3 python3-venv npm initdb mariadbd
test-migrations: deps build $(TOOLS)/migrations/installed ## kill five migration tools at their commits, and confirm the failures without chaosctl
	@test/migrations/real-tools bin/chaosctl $(TOOLS)/migrations

.PHONY: bench-migrations
bench-migrations: NEEDS += initdb mariadbd
bench-migrations: deps build ## measure what a crash point costs on databases of three sizes
	@test/migrations/cost bin/chaosctl

.PHONY: test-junit
test-junit: NEEDS += redis-server
test-junit: deps build ## run the example for JUnit under chaosctl up; needs a JDK and Maven
	@test/junit/run "$(abspath bin/chaosctl)"

CLIENTS := $(abspath $(TOOLS))/clients

$(CLIENTS)/installed: $(addprefix test/realclients/testdata/,requirements.txt package.json) | deps
	@python3 -m venv --clear $(@D)
	@cp $^ $(@D)
	@cd $(@D) && bin/pip install --quiet --disable-pip-version-check -r requirements.txt && npm install --no-audit --no-fund --silent
	@touch $@

.PHONY: test-protocols
test-protocols: NEEDS = python3 python3-venv npm openssl nginx initdb mariadbd redis-server rabbitmq-server nats-server $(call missing_packages,kafka)
test-protocols: deps build $(CLIENTS)/installed ## run real client libraries through the proxy, and compare its names with the servers' logs; needs Node.js 20 and micromamba
	@examples/systems/kafka/install
	@examples/systems/from-conda-forge mongodb 8.3.7
	@examples/systems/from-conda-forge mysql 8.4.2
	@PATH="$(CLIENTS)/bin:$$PATH:/usr/sbin:$$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)" NODE_PATH="$(CLIENTS)/node_modules" CGO_ENABLED=0 \
		go test -count 1 -v $(NO_VET) -trimpath -tags realclients ./test/realclients

.PHONY: test-assertions
test-assertions: NEEDS += python3 python3-venv
test-assertions: deps ## install the Antithesis SDKs for Go and Python, and check that campaigns read their assertions
	@CHAOSCTL_E2E_SDKS=1 CGO_ENABLED=0 go test -count 1 -v $(NO_VET) $(BUILD_FLAGS) $(TIMEOUT) ./test/e2e -run 'TestServiceAssertions$$'

.PHONY: test-examples
test-examples: NEEDS += etcd
test-examples: deps $(GOTESTSUM) ## test the module in examples/
	@cd examples && CGO_ENABLED=0 ../$(GOTESTSUM) --format pkgname --jsonfile ../bin/test-examples.jsonl -- -count 1 $(NO_VET) $(BUILD_FLAGS) $(TIMEOUT) ./...

.PHONY: test-sdk
test-sdk: NEEDS := nodejs npm
test-sdk: deps build ## build the TypeScript SDK and test it against a real server
	@cd sdk/typescript && npm ci --no-audit --no-fund --silent && AI_MEMORY_BIN="$(abspath bin/ai-memory)" npm --silent test

.PHONY: test-site
test-site: NEEDS := nodejs npm chromium
test-site: deps build ## open the pages of chaosctl report and run --ui in a browser, and check their accessibility
	@bin/chaosctl report --out bin/test-site reports/testdata >/dev/null
	@cd test/browser && npm ci --no-audit --no-fund --silent && SITE="$(abspath bin/test-site)" RUN="$(abspath reports/testdata/example)" \
		CHAOSCTL="$(abspath bin/chaosctl)" CHROMIUM="$$(type -P chromium)" npm --silent test

# The histories are the same ones each time. A failure prints the command that repeats it. Explore new seeds with:
# make simulate SIMULATE='-for 10m'.
SIMULATE := -seeds 25000

.PHONY: simulate
simulate: ## replicate between simulated nodes with random faults
	@CGO_ENABLED=0 go test $(NO_VET) $(BUILD_FLAGS) ./server/internal/replication/simulation -run 'TestHistories$$' -count 1 -v -timeout 24h $(SIMULATE)

# make test-long judges the first 5,000 of these services.
JUDGE := -seeds 200000

.PHONY: test-judge
test-judge: ## compare the verdicts of 200,000 simulated services with the truth
	@GOGC=800 CGO_ENABLED=0 go test $(NO_VET) $(BUILD_FLAGS) ./test/simservice -count 1 -v -timeout 24h $(JUDGE)

# make test-e2e runs the first few of these campaigns. For a busy host: make test-liveness LIVENESS='-seeds 20 -busy 8'.
LIVENESS := -seeds 150

.PHONY: test-liveness
test-liveness: deps ## compare the verdicts on 150 real services, drawn from seeds, with their own records
	@CGO_ENABLED=0 go test $(NO_VET) $(BUILD_FLAGS) ./test/drawnservice -count 1 -v $(TIMEOUT) $(LIVENESS)

# Fuzz longer with: make fuzz FUZZTIME=10m. Minimizing is limited, because it can take a minute per input.
# Go's fuzzer sometimes reports the end of its time as a failure (context deadline exceeded), so that case is retried.
FUZZTIME := 2s

# The packages whose coverage guides a fuzzer, such as FUZZCOVER=chaosctl/... for long runs. By default that is only its own, because
# go test -fuzz would compile all dependencies again, which takes far longer than the short runs.
FUZZCOVER :=
FUZZERS   := $(abspath bin/fuzzers)
FUZZ      = cd $(PACKAGE) && "$(FUZZERS)/$(PACKAGE).test" -test.run '^$$' -test.parallel 1 -test.fuzztime $(FUZZTIME) -test.fuzzminimizetime 10x \
	-test.fuzzcachedir "$$(go env GOCACHE)/fuzz/chaosctl/$(PACKAGE)"

.PHONY: build-fuzzers
build-fuzzers:
	@for package in $$(git grep -lE '^func Fuzz[A-Za-z]+' | xargs dirname | sort -u); do \
		CGO_ENABLED=0 go test $(NO_VET) $(BUILD_FLAGS) -gcflags '$(FUZZCOVER:%=%=)-d=libfuzzer' -ldflags=-w -c -o "$(FUZZERS)/$$package.test" "./$$package"; \
	done

.PHONY: fuzz
fuzz: build-fuzzers ## run each fuzz test for FUZZTIME (2s), one per processor
	@git grep -oE '^func Fuzz[A-Za-z]+' | sed -E 's|^(.*)/.*:func (.*)|PACKAGE=\1 TARGET=\2|' | xargs -L 1 -P "$$(nproc)" $(MAKE) --no-print-directory fuzz-one

.PHONY: fuzz-one
fuzz-one:
	@tries=0; \
	until output="$$($(FUZZ) -test.fuzz '^$(TARGET)$$' 2>&1)"; do \
		tries=$$((tries + 1)); \
		if [[ $$tries = 3 || $$output = *'Failing input'* || $$output != *'context deadline exceeded'* ]]; then echo "$$output"; exit 1; fi; \
	done; \
	echo "fuzz: $(TARGET): $$(grep -oE '(execs|baseline coverage): [0-9/]+' <<<"$$output" | tail -n 1)"

# With the flags of the programs, the linters need not compile all dependencies again.
.PHONY: lint
lint: export CGO_ENABLED := 0
lint: export GOGC := 300
lint: export GOFLAGS := -trimpath -tags=urfave_cli_no_docs
lint: lint-scripts $(GOLANGCI_LINT) ## check formatting and run the linters, which include go vet
	@unformatted="$$(git ls-files --cached --others --exclude-standard '*.go' | xargs gofmt -l)"; \
	if [ -n "$$unformatted" ]; then echo "not formatted with gofmt: $$unformatted"; exit 1; fi
	@$(GOLANGCI_LINT) run ./...
	@go -C examples mod tidy -diff || { echo "examples/go.mod is not tidy: run make generate"; exit 1; }
	@cd examples && ../$(GOLANGCI_LINT) run ./...
	@cd test/planted && ../../$(GOLANGCI_LINT) run ./...

.PHONY: lint-scripts
lint-scripts: NEEDS := python3 python3-venv shellcheck
lint-scripts: deps $(PYTHON_TOOLS)/mypy $(ACTIONLINT) ## check Python, shell and the jobs for CI services
	@PATH="$(abspath $(PYTHON_TOOLS)):$$PATH" .ci/lint-scripts
	@PATH="$(abspath $(PYTHON_TOOLS)):$(abspath $(dir $(ACTIONLINT))):$$PATH" test/deploy/lint-jobs

# It also fails if govulncheck cannot read its database. That needs the internet, so neither .ci/run nor test-long runs it.
.PHONY: vuln
vuln: $(GOVULNCHECK) ## look for known vulnerabilities in the code that is called; needs the internet
	@$(GOVULNCHECK) ./...

.PHONY: bench
bench: ## run the benchmarks of all packages
	@go test -run '^$$' -bench . -benchmem ./...

# Flags of the benchmarks below, such as BENCH='--rounds 1'.
BENCH :=

.PHONY: bench-cycle
bench-cycle: NEEDS := iptables
bench-cycle: deps build ## measure how long each stage of a cycle takes
	@go run ./test/benchcycle $(BENCH)

.PHONY: bench-scale
bench-scale: NEEDS := iptables
bench-scale: deps build ## measure what workers gain, and what the engine costs
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/benchscale/...
	@exec bin/benchscale $(BENCH)

.PHONY: bench-client
bench-client: NEEDS += python3 $(call missing_packages,zookeeper)
bench-client: deps build ## compare chaosctl bench through a persistent client with the same driver in a plain loop
	@python3 test/benchclient/bench.py $(BENCH)

.PHONY: bench-peers
bench-peers: build ## compare the memory server with etcd, Redis and PostgreSQL, which it installs if it can
	@$(MAKE) --no-print-directory deps NEEDS='etcd redis-server initdb' || echo "bench-peers: continuing without them"
	@go build -o bin/benchpeers ./test/benchpeers
	@exec bin/benchpeers $(BENCH)

.PHONY: bench-catchup
bench-catchup: build ## measure how fast nodes catch up, and writes between nodes that are 150 ms apart
	@go build -o bin/benchpeers ./test/benchpeers
	@bin/benchpeers --scenario catchup --rounds 3 $(BENCH)
	@bin/benchpeers --scenario latency $(BENCH)

.PHONY: bench-migrate
bench-migrate: build ## compare ai-memory migrate with pgloader, which it installs if it can, and with a copy row by row
	@$(MAKE) --no-print-directory deps NEEDS='initdb pgloader' || echo "bench-migrate: continuing without pgloader"
	@go build -o bin/benchpeers ./test/benchpeers
	@bin/benchpeers --scenario migrate --rounds 3 $(BENCH)

# A regular expression for the files in test/bugs to replay, such as BUGS='paused|nats'. The first word of a name is its system.
BUGS := .

.PHONY: replay-bugs
replay-bugs: NEEDS += ip mke2fs npm redis-server python3 python3-venv $(call missing_packages,$(filter $(RECIPES),$(sort $(shell ls test/bugs | sed 's/.yaml$$//' | grep -E '$(BUGS)' | cut -d- -f1))))
replay-bugs: deps build ## build or install the versions of the track record, and check that each bug shows again; needs root
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/benchsearch
	@exec bin/benchsearch -out runs/replay-bugs -replay '$(BUGS)'

# Flags of the table, such as SYSTEMS='--systems etcd --cycles 10'.
SYSTEMS :=

.PHONY: systems
systems: NEEDS += initdb etcd redis-server nats-server
systems: deps build ## run each built-in system through four faults, and print a table of the results
	@go build -o bin/systemtable ./test/systemtable
	@exec bin/systemtable $(SYSTEMS)

# What billing and the applications in test/libraries need.
LIBRARY_NEEDS := initdb redis-server mariadbd nats-server rabbitmq-server npm python3 python3-venv
# What those in test/applications need besides. No program has the name of PHP's driver for MariaDB, so PHP is asked for that.
APPLICATION_NEEDS = $(shell php -m 2>/dev/null | grep -qx mysqli || echo php-cli php-mysql)

.PHONY: test-half-done
test-half-done: NEEDS += python3 python3-venv initdb mariadbd jq $(APPLICATION_NEEDS)
test-half-done: deps build ## search five applications without their invariants for half-done operations; APPLICATIONS selects some
	@test/applications/half-done bin/chaosctl $(APPLICATIONS)

.PHONY: test-libraries
test-libraries: NEEDS += $(LIBRARY_NEEDS)
test-libraries: deps build ## check that each bug in test/libraries and test/engines shows with its buggy version alone; BUGS selects some; needs root and micromamba
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/benchsearch
	@exec bin/benchsearch -out runs/test-libraries -aimed -bugs '$(BUGS)'

.PHONY: bench-search
bench-search: NEEDS += $(if $(findstring -full,$(BENCH)),$(LIBRARY_NEEDS) $(APPLICATION_NEEDS))
bench-search: deps build ## compare the search with that of other builds in five minutes; BENCH=-full measures the time to bugs
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/benchsearch
	@exec bin/benchsearch $(BENCH)

.PHONY: bench-bugs
bench-bugs: BENCH = -full -builds bin/chaosctl -bugs '^public/' -seeds 3 -for 10m -controls $(BENCH_BUGS)
bench-bugs: bench-search ## check that the search finds the public bugs, and not their symptoms in fixed versions

.PHONY: generate
generate: ## regenerate generated files, such as docs/reference
	@go generate ./...
	@go -C examples mod tidy

.PHONY: charts pictures
pictures: charts
charts: ## draw the charts of the documentation from stored cycles
	@go run ./reports/charts/mkpicture reports/charts/testdata/partition.hist.gz docs/timeline.svg

.PHONY: clean
clean: ## remove bin/, but keep the campaigns in runs/
	@rm -rf bin

# With the flags of the programs, the tools share the compiled standard library with them. They need no debug information.
install_tool = GOBIN="$(abspath $(@D))" CGO_ENABLED=0 GOGC=300 go install -trimpath -gcflags='github.com/...=-dwarf=false' -ldflags='-s -w' $(1)

$(GOLANGCI_LINT):
	@$(call install_tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_LINT_VERSION))

$(GOVULNCHECK):
	@$(call install_tool,golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK_VERSION))

$(GOTESTSUM):
	@$(call install_tool,gotest.tools/gotestsum@$(GOTESTSUM_VERSION))

$(ACTIONLINT):
	@$(call install_tool,github.com/rhysd/actionlint/cmd/actionlint@$(ACTIONLINT_VERSION))

$(NFPM):
	@$(call install_tool,github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM_VERSION))

$(PYTHON_TOOLS)/mypy: | deps
	@python3 -m venv --clear $(dir $(PYTHON_TOOLS))
	@$(PYTHON_TOOLS)/pip install --quiet --disable-pip-version-check ruff==$(RUFF_VERSION) mypy==$(MYPY_VERSION) check-jsonschema==$(JSONSCHEMA_VERSION)
