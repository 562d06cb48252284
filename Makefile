# Builds chaosctl. The files in make/ have all other targets, and "make help" lists them.

SHELL       := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

# "##@" begins a group of the help, and "##" describes a target. Long lists of targets show only their names.
.PHONY: help
help:
	@awk -F ':.*## ' '/^##@/ { print substr($$0, 5) } /^[a-z0-9-]+:.*## / { printf "  %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@$(call show_names,Parts of test-long (make/test.mk),$(LONG_PARTS))
	@$(call show_names,Parts of test-weekly (make/weekly.mk),$(WEEKLY_PARTS))
	@$(call show_names,Benchmarks (make/bench.mk),$$(sed -n 's/^.PHONY://p' make/bench.mk))

show_names = echo '$(1)'; echo ' ' $(2) | fmt -w 100

##@ Build

# Tests use the same flags where they can, also in test/support/gobuild, so that Go compiles each package once.
BUILD_FLAGS := -trimpath

# Through its "replace", the module in examples/ would compile this one again. In a workspace, both share the compiled packages.
IN_WORKSPACE := GOWORK="$(abspath .ci/examples.work)"

.PHONY: build
build: ## build static binaries of chaosctl and ai-memory in bin/
	@CGO_ENABLED=0 go build $(BUILD_FLAGS) -o bin/ ./cmd/...

.PHONY: run
run: deps build ## build everything and run 50 cycles of kill_primary_mid_write
	bin/chaosctl run --fault kill_primary_mid_write --cycles 50

.PHONY: generate
generate: ## regenerate generated files, such as docs/reference
	@go generate ./...
	@go -C examples mod tidy

.PHONY: charts
charts: ## draw the charts of the documentation from stored cycles
	@go run ./reports/charts/mkpicture reports/charts/testdata/partition.hist.gz docs/timeline.svg

.PHONY: clean
clean: ## remove bin/, but keep the campaigns in runs/
	@rm -rf bin

# tools.mk is first, because the prerequisites in the other files use its variables.
include make/tools.mk make/install.mk make/lint.mk make/test.mk make/fuzz.mk make/weekly.mk make/bench.mk
