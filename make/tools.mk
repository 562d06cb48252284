# Provides the Debian packages and the tools that other targets need.

# Versions of the tools that targets install into bin/tools.
GOLANGCI_LINT_VERSION := v2.16.0
GOVULNCHECK_VERSION   := v1.11.0
GOTESTSUM_VERSION     := v1.13.0
NFPM_VERSION          := v2.48.0
RUFF_VERSION          := 0.17.9
MYPY_VERSION          := 2.5.0
ACTIONLINT_VERSION    := v1.7.12
JSONSCHEMA_VERSION    := 0.40.0
MONGODB_VERSION       := 8.3.7

TOOLS         := bin/tools
GOLANGCI_LINT := $(TOOLS)/golangci-lint-$(GOLANGCI_LINT_VERSION)/golangci-lint
GOVULNCHECK   := $(TOOLS)/govulncheck-$(GOVULNCHECK_VERSION)/govulncheck
GOTESTSUM     := $(TOOLS)/gotestsum-$(GOTESTSUM_VERSION)/gotestsum
NFPM          := $(TOOLS)/nfpm-$(NFPM_VERSION)/nfpm
ACTIONLINT    := $(TOOLS)/actionlint-$(ACTIONLINT_VERSION)/actionlint
PYTHON_TOOLS  := $(TOOLS)/ruff-$(RUFF_VERSION)-mypy-$(MYPY_VERSION)-jsonschema-$(JSONSCHEMA_VERSION)/bin

# Programs that targets need besides Go, git and make. Unless deps says otherwise, their Debian packages have the same names.
NEEDS := iptables jq

# Debian keeps the programs of the PostgreSQL server out of the PATH.
POSTGRES_BIN := $(lastword $(wildcard /usr/lib/postgresql/*/bin))

# Debian has no MongoDB, so deps takes it from conda-forge. Its folder is last, because it also has programs such as openssl.
export PATH := $(PATH):$(abspath $(TOOLS)/mongodb/bin)

# The packages of some recipes that are not installed.
missing_packages = $(shell for package in $$(cat /dev/null $(1:%=examples/systems/%/packages)); do \
	dpkg-query -W -f '$${Status}' $$package 2>/dev/null | grep -q 'ok installed' || echo $$package; done)

# python3-* are not programs, but modules of Python. policy-rc.d keeps Debian from starting the services of the packages.
.PHONY: deps
deps: ## install missing Debian packages as root, otherwise list them
	@missing=""; \
	for program in $(NEEDS); do \
		if [ $$program = mongod ]; then type -P mongod >/dev/null || examples/systems/from-conda-forge mongodb $(MONGODB_VERSION) || \
			echo "deps: missing mongod: install MongoDB, and add its folder to PATH"; continue; fi; \
		if [ $$program = python3-venv ]; then python3 -c 'import ensurepip' 2>/dev/null && continue; fi; \
		if [[ $$program = python3-* && $$program != python3-venv ]]; then /usr/bin/python3 -c "import $${program#python3-}" 2>/dev/null && continue; fi; \
		PATH="$$PATH:/usr/sbin:/sbin:$(POSTGRES_BIN)" type -P "$$program" >/dev/null || missing="$$missing $$program"; \
	done; \
	packages="$$(sed 's/ gcc/ gcc libc6-dev/; s/ etcd/ etcd-server/; s/ sshd/ openssh-server/; s/ ip\b/ iproute2/; s/ pgrep/ procps/; s/ newuidmap/ uidmap/; s/ nft/ nftables/; s/ initdb/ postgresql/; s/ mariadbd/ mariadb-server/; s/ systemd-analyze/ systemd/; s/ linux.uml/ user-mode-linux/; s/ mke2fs/ e2fsprogs/; s/ javac/ default-jdk-headless/' <<<"$$missing")"; \
	if [ -z "$$missing" ]; then exit 0; fi; \
	if [ "$$(id -u)" = 0 ] && [ -w /usr/sbin ] && type -P apt-get >/dev/null; then \
		echo "deps: installing$$packages"; \
		policy=/usr/sbin/policy-rc.d; \
		if [ ! -e $$policy ]; then trap "rm $$policy" EXIT; printf '#!/bin/sh\nexit 101\n' >$$policy; chmod +x $$policy; fi; \
		apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends $$packages >/dev/null && exit 0; \
	fi; \
	echo "deps: missing$$missing: install them with: sudo apt-get install$$packages"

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
