# Runs the tests that need servers, runtimes or kernels of others, or a long time.

# The targets that test-weekly runs. .github/workflows/weekly.yml gives each a job.
WEEKLY_PARTS := test-accidents test-assertions test-commands test-containers test-half-done test-judge test-junit test-kernel \
	test-libraries test-liveness test-migrations test-protocols test-runtimes test-systems replay-bugs selftest

.PHONY: test-weekly
test-weekly: ## test real services, clients, kernels and bugs; WEEKLY_PARTS selects some
	@.ci/stages $(WEEKLY_PARTS)

# Build ai-memory-mutant, a server with deliberate bugs, in bin/.
.PHONY: mutants
mutants:
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ai-memory-mutant ./server/mutant

# Flags of the self-test, such as SELFTEST='--seeds 1 --for 2m'.
SELFTEST :=

# Test chaosctl with servers that have deliberate bugs, and with a healthy one.
.PHONY: selftest
selftest: deps build mutants
	@bin/chaosctl selftest $(SELFTEST)

# The folders in examples/systems to test, and the cycles per fault.
RECIPES := $(notdir $(patsubst %/packages,%,$(wildcard examples/systems/*/packages)))
CYCLES  := 1

# Install real services, and run each recipe in examples/systems through four faults.
.PHONY: test-systems
test-systems: NEEDS += $(call missing_packages,$(RECIPES))
test-systems: deps build
	@CYCLES=$(CYCLES) examples/systems/test.sh bin/chaosctl $(addprefix examples/systems/,$(RECIPES))

# The files in test/suites/containers/parts to run.
PARTS := $(notdir $(wildcard test/suites/containers/parts/*))

# Unpack real Docker and Kubernetes, and test services on them. Needs root and micromamba.
.PHONY: test-containers
test-containers: NEEDS += etcd curl ip pgrep openssl
test-containers: deps build
	@for part in $(PARTS); do test/suites/containers/parts/$$part; done

# A regular expression for the trials of test/suites/kernel/guest/trials to run, such as KERNEL='^root .*partition'.
KERNEL :=

# Boot Debian's kernel with systemd and cgroups v2, and try each mechanism in it. Needs root.
.PHONY: test-kernel
test-kernel: NEEDS := mmdebstrap linux.uml mke2fs
test-kernel: deps build
	@test/suites/kernel/run '$(KERNEL)'

TRIALS := 200

# Check in TRIALS (200) random accidents that an existing service and its hosts end as they began.
.PHONY: test-accidents
test-accidents: TAGS := e2e,long
test-accidents: NEEDS += nft sshd ip pgrep curl systemd-analyze
test-accidents: deps $(GOTESTSUM)
	@CHAOSCTL_E2E_ACCIDENTS=$(TRIALS) CGO_ENABLED=0 $(GOTESTSUM) --format testname -- $(TEST_FLAGS) $(UNCACHED) -parallel 4 ./test/suites/e2e -run TestAccidents

RUNTIMES := go java tokio uvloop node

# Check without root that power cuts find a missing sync in five runtimes. Needs a JDK, cargo and micromamba.
.PHONY: test-runtimes
test-runtimes: NEEDS += python3 python3-venv
test-runtimes: deps build
	@test/suites/runtimes/run bin/chaosctl $(RUNTIMES)

$(TOOLS)/commands/installed: | deps
	@python3 -m venv --clear $(@D)
	@$(@D)/bin/pip install --quiet --disable-pip-version-check black==26.12.0 ruff==0.17.8 uv==0.14.0
	@npm install --prefix $(@D) --no-audit --no-fund --silent prettier@3.10.3 eslint@8.57.1
	@touch $(@D)/go.mod # or else the Go files of a package of npm would belong to this module
	@touch $@

# Sweep the crash points of twelve real tools, and of five before and after their fix.
.PHONY: test-commands
test-commands: NEEDS += python3 python3-venv npm perl sqlite3 strace
test-commands: deps build $(TOOLS)/commands/installed
	@PATH="$$PATH:$$(go env GOROOT)/bin" test/suites/commands/real-tools bin/chaosctl $(TOOLS)/commands
	@test/suites/commands/fixed-tools bin/chaosctl $(TOOLS)/fixed

$(TOOLS)/migrations/installed: | deps
	@/usr/bin/python3 -m venv --clear $(@D)
	@$(@D)/bin/pip install --quiet --disable-pip-version-check django==5.2.20 alembic==1.20.1 'psycopg[binary]==3.3.11'
	@npm install --prefix $(@D) --no-audit --no-fund --silent \
		knex@3.3.0 sequelize@6.37.8 sequelize-cli@6.6.5 node-pg-migrate@7.9.1 pg@8.23.1 mysql2@3.27.0
	@touch $@

# Kill five migration tools at their commits, and confirm the failures without chaosctl.
.PHONY: test-migrations
test-migrations: NEEDS += python3 python3-venv npm initdb mariadbd
test-migrations: deps build $(TOOLS)/migrations/installed
	@test/suites/migrations/real-tools bin/chaosctl $(TOOLS)/migrations

# Run the example for JUnit under chaosctl up. Needs a JDK and Maven.
.PHONY: test-junit
test-junit: NEEDS += redis-server
test-junit: deps build
	@test/suites/junit/run "$(abspath bin/chaosctl)"

CLIENTS := $(abspath $(TOOLS))/clients

$(CLIENTS)/installed: $(addprefix test/suites/realclients/testdata/,requirements.txt package.json) | deps
	@python3 -m venv --clear $(@D)
	@cp $^ $(@D)
	@cd $(@D) && bin/pip install --quiet --disable-pip-version-check -r requirements.txt && npm install --no-audit --no-fund --silent
	@touch $@

# Run real client libraries through the proxy, and compare its names with the servers' logs. Needs Node.js 20 and micromamba.
.PHONY: test-protocols
test-protocols: TAGS := realclients
test-protocols: NEEDS = python3 python3-venv npm javac curl openssl nginx initdb mariadbd redis-server rabbitmq-server nats-server $(call missing_packages,kafka)
test-protocols: deps build $(CLIENTS)/installed
	@examples/systems/kafka/install
	@examples/systems/from-conda-forge mongodb $(MONGODB_VERSION)
	@examples/systems/from-conda-forge mysql 8.4.2
	@PATH="$(CLIENTS)/bin:$$PATH:/usr/sbin:$$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)" NODE_PATH="$(CLIENTS)/node_modules" CGO_ENABLED=0 \
		go test $(TEST_FLAGS) $(UNCACHED) -v ./test/suites/realclients

# Install the Antithesis SDKs for Go and Python, and check that campaigns read their assertions.
.PHONY: test-assertions
test-assertions: TAGS := e2e
test-assertions: NEEDS += python3 python3-venv
test-assertions: deps
	@CHAOSCTL_E2E_SDKS=1 CGO_ENABLED=0 go test $(TEST_FLAGS) $(UNCACHED) -v ./test/suites/e2e -run 'TestServiceAssertions$$'

# make test-long judges the first 5,000 of these services.
JUDGE := -seeds 200000

# Compare the verdicts of 200,000 simulated services with the truth.
.PHONY: test-judge
test-judge: TAGS := long
test-judge:
	@GOGC=800 CGO_ENABLED=0 go test $(TEST_FLAGS) $(UNCACHED) -timeout 24h ./test/suites/simservice -v $(JUDGE)

# make test-e2e runs the first few of these campaigns. For a busy host: make test-liveness LIVENESS='-seeds 20 -busy 8'.
LIVENESS := -seeds 150

# Compare the verdicts on 150 real services, drawn from seeds, with their own records.
.PHONY: test-liveness
test-liveness: TAGS := e2e
test-liveness: deps
	@CGO_ENABLED=0 go test $(TEST_FLAGS) $(UNCACHED) ./test/suites/drawnservice -v $(LIVENESS)

# A regular expression for the files in test/bugs to replay, such as BUGS='paused|nats'. The first word of a name is its system.
BUGS := .

# Build or install the versions of the track record, and check that each bug shows again. Needs root.
.PHONY: replay-bugs
replay-bugs: NEEDS += ip mke2fs npm redis-server python3 python3-venv $(call missing_packages,$(filter $(RECIPES),$(sort $(shell ls test/bugs | sed 's/.yaml$$//' | grep -E '$(BUGS)' | cut -d- -f1))))
replay-bugs: deps build
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/bench/benchsearch
	@exec bin/benchsearch -out runs/replay-bugs -replay '$(BUGS)'

# What billing and the applications in test/services/libraries need.
LIBRARY_NEEDS := initdb redis-server mariadbd nats-server rabbitmq-server npm python3 python3-venv
# What those in test/applications need besides. No program has the name of PHP's driver for MariaDB, so PHP is asked for that.
APPLICATION_NEEDS = $(shell php -m 2>/dev/null | grep -qx mysqli || echo php-cli php-mysql)

# Search nine applications without their invariants for half-done operations. APPLICATIONS selects some. Gitea needs micromamba.
.PHONY: test-half-done
test-half-done: NEEDS += nodejs npm python3 python3-venv initdb mariadbd jq $(APPLICATION_NEEDS)
test-half-done: deps build
	@test/applications/half-done bin/chaosctl $(APPLICATIONS)

# Check that each bug in test/services/libraries and test/services/engines shows with its buggy version alone. BUGS selects some. Needs root and micromamba.
.PHONY: test-libraries
test-libraries: NEEDS += $(LIBRARY_NEEDS)
test-libraries: deps build
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./test/bench/benchsearch
	@exec bin/benchsearch -out runs/test-libraries -aimed -bugs '$(BUGS)'
