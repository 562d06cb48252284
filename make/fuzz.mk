# Runs the fuzz tests, as a part of test-long.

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
build-fuzzers: TAGS := integration
build-fuzzers:
	@for package in $$(git grep -lE '^func Fuzz[A-Za-z]+' | xargs dirname | sort -u); do \
		CGO_ENABLED=0 go test $(TEST_FLAGS) -gcflags '$(FUZZCOVER:%=%=)-d=libfuzzer' -ldflags=-w -c -o "$(FUZZERS)/$$package.test" "./$$package"; \
	done

# Run each fuzz test for FUZZTIME (2s), one per processor.
.PHONY: fuzz
fuzz: build-fuzzers
	@git grep -oE '^func Fuzz[A-Za-z]+' | sed -E 's|^(.*)/.*:func (.*)|PACKAGE=\1 TARGET=\2|' | xargs -L 1 -P "$$(nproc)" $(MAKE) --no-print-directory fuzz-one

.PHONY: fuzz-one
fuzz-one:
	@tries=0; \
	until output="$$($(FUZZ) -test.fuzz '^$(TARGET)$$' 2>&1)"; do \
		tries=$$((tries + 1)); \
		if [[ $$tries = 3 || $$output = *'Failing input'* || $$output != *'context deadline exceeded'* ]]; then echo "$$output"; exit 1; fi; \
	done; \
	echo "fuzz: $(TARGET): $$(grep -oE '(execs|baseline coverage): [0-9/]+' <<<"$$output" | tail -n 1)"
