##@ Install

# Where install puts the files. A package builder sets DESTDIR, which is put before every path.
PREFIX  ?= /usr/local
DESTDIR ?=

# These files of deploy/ go to share/chaosctl, from where users copy them.
SHARED := crontab prometheus/chaosctl.rules.yml grafana/chaosctl.json

# The manual and the examples go to share/doc/chaosctl under the same paths, so that their links work and the help can name them.
MANUAL = README.md CHANGELOG.md SECURITY.md CONTRIBUTING.md LICENSE \
	$(shell find docs server/docs examples \( -name runs -o -name '.*' -o -name __pycache__ -o -name '*.tar' \) -prune -o -type f -print)

INSTALLED = $(addprefix share/doc/chaosctl/,$(MANUAL)) $(addprefix share/chaosctl/,$(notdir $(SHARED))) share/doc/chaosctl/copyright \
	lib/systemd/system/chaosctl.service lib/systemd/system/chaosctl.timer $(foreach program,chaosctl ai-memory, \
	bin/$(program) share/man/man1/$(program).1 share/bash-completion/completions/$(program) \
	share/zsh/site-functions/_$(program) share/fish/vendor_completions.d/$(program).fish)

# With sudo, Go is often missing. Then install takes the programs that exist.
.PHONY: install
install: ## install the programs, manual, completions and systemd units in PREFIX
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
dist: build $(NFPM) ## build archives, .deb and .rpm packages and the agent's image in bin/dist
	@ARCHES='$(ARCHES)' FORMATS='$(FORMATS)' DIST='$(DIST)' VERSION='$(VERSION)' NFPM='$(NFPM)' BUILD_FLAGS='$(BUILD_FLAGS)' deploy/package/build

.PHONY: wheel
wheel: NEEDS := python3 python3-venv
wheel: deps $(PYTHON_TOOLS)/mypy ## build pytest-chaosctl, the fixture for plain pytest, in bin/dist
	@$(PYTHON_TOOLS)/pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir $(DIST) ./runner/tools/up/python
	@ls $(DIST)/pytest_chaosctl-*.whl
