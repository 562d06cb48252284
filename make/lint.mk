##@ Lint

# With the flags of the programs, the linters need not compile all dependencies again.
.PHONY: lint
lint: export CGO_ENABLED := 0
lint: export GOGC := 300
lint: export GOFLAGS := -trimpath
lint: lint-scripts $(GOLANGCI_LINT) ## check formatting and run the linters, which include go vet
	@unformatted="$$(git ls-files --cached --others --exclude-standard '*.go' | xargs gofmt -l)"; \
	if [ -n "$$unformatted" ]; then echo "not formatted with gofmt: $$unformatted"; exit 1; fi
	@$(GOLANGCI_LINT) run ./...
	@go -C examples mod tidy -diff || { echo "examples/go.mod is not tidy: run make generate"; exit 1; }
	@cd examples && $(IN_WORKSPACE) ../$(GOLANGCI_LINT) run ./...
	@cd test/services/planted && ../../../$(GOLANGCI_LINT) run ./...

.PHONY: lint-scripts
lint-scripts: NEEDS := python3 python3-venv shellcheck
lint-scripts: deps $(PYTHON_TOOLS)/mypy $(ACTIONLINT) ## check Python, shell and the jobs for CI services
	@PATH="$(abspath $(PYTHON_TOOLS)):$$PATH" .ci/lint-scripts
	@PATH="$(abspath $(PYTHON_TOOLS)):$(abspath $(dir $(ACTIONLINT))):$$PATH" test/suites/deploy/lint-jobs

# It also fails if govulncheck cannot read its database. That needs the internet, so neither .ci/run nor test-long runs it.
.PHONY: vuln
vuln: $(GOVULNCHECK) ## look for known vulnerabilities in called code; needs the internet
	@$(GOVULNCHECK) ./...
