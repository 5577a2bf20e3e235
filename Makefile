# Developer entry points. On a fresh host, `make up` installs everything that it needs.
STACK  ?= local
YES    ?=
DELETE_DATA ?=
SETUP  :=
WRITE  ?=
FUZZTIME ?= 1m
ROWS   ?=
RESUME ?=
ARCHS := amd64 arm64
JOBS  := ./jobs/cmd/weir-producer ./jobs/cmd/weir-popularity ./jobs/cmd/weir-exporter
SPARK_JOB := bin/jobs/weir-popularity-spark.jar
LINT  := go tool -modfile=.ci/tools/lint/go.mod
# All packages except those whose tests need containers.
UNIT   = $(shell go list ./... | grep -v '^weir/testenv')
# gotestsum lists the skipped tests with their reasons, and records test durations in bin/times.
GOTEST = $(LINT) gotestsum --format-hide-empty-pkg --jsonfile-timing-events bin/times/$@.json
# The static target already runs go vet. Omitting debug symbols halves the link time.
QUICK := -vet=off -ldflags '-s -w'
# Run two packages per CPU, because many tests spend their time waiting.
TEST   = $(GOTEST) -- $(QUICK) -timeout 20m -p $$((2 * $$(getconf _NPROCESSORS_ONLN)))
# The Spark tests saturate two CPUs, so no other tests run concurrently with them.
ALONE := SparkCounts
BUILD := go build -ldflags '-s -w'
# Identical build settings let programs, linters and tests share Go's build cache.
# With -trimpath, separate clones share it too.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -mod=%,$(shell go env GOFLAGS)) -trimpath
# DELETE_DATA must name the stack, so that a value left in the environment or in the
# shell history cannot delete another stack's data.
delete = $(if $(DELETE_DATA),$(if $(filter $(STACK),$(DELETE_DATA)),--yes-delete-data,\
  $(error DELETE_DATA is "$(DELETE_DATA)"; to delete the data of stack $(STACK), set DELETE_DATA=$(STACK))))

.PHONY: help build programs spark generate up down test check static install package bench soak clean

help: ## list the targets
	@sed -n 's/^\([a-z]*\):.*## /\1\t/p' Makefile | expand -t 10

# ops is also the Pulumi provider, which Pulumi looks up as pulumi-resource-weir.
programs:
	$(BUILD) -o bin/ ./ops
	@ln -sf ops bin/pulumi-resource-weir

build: programs ## build ops and the jobs into bin/
	@for arch in $(ARCHS); do \
	  echo "building the jobs for linux-$$arch"; \
	  GOOS=linux GOARCH=$$arch $(BUILD) -o bin/jobs/linux-$$arch/ $(JOBS) || exit 1; \
	done

spark: $(SPARK_JOB) ## build the Spark job, which is required for stacks with Spark

$(SPARK_JOB): jobs/spark/build.sh provision/release/locks/spark-4.3.0.yaml $(wildcard jobs/spark/src/weir/popularity/*.java)
	@testenv/setup.sh --spark
	@echo "building the Spark job"
	@jobs/spark/build.sh $@ >/dev/null

generate: ## generate the provider's schema and the typed resources in infra/weir
	go test -count 1 -run SchemaIsUpToDate ./infra/provider -update
	cd .ci/tools/sdkgen && go run . ../../../infra/weir < ../../../infra/provider/schema.json

# Build the jobs for this host's architecture and for those named in stack files. Also rebuild
# any that were built earlier, so that no binary becomes stale.
up: ARCHS = $(sort $(shell go env GOHOSTARCH; { cat Pulumi.*.yaml; ls bin/jobs; } 2>/dev/null | grep -oE 'amd64|arm64'))
up: setup build $(if $(filter spark,$(STACK)),spark) ## deploy and verify the stack (STACK=local)
	@bin/ops up --stack $(STACK) --yes

down: programs ## remove the stack and its resources (YES=1 skips the prompt; DELETE_DATA=<stack> skips it and allows data deletion)
	@bin/ops down --stack $(STACK) $(if $(YES),--yes) $(delete)

check: static ## run the fast checks: formatting, vet, linters, import rules and all but the slowest unit tests
	$(TEST) -short $(UNIT)

static:
	@files=$$(gofmt -l .); test -z "$$files" || { echo "unformatted files; run gofmt -w on:" $$files >&2; exit 1; }
	go vet ./...
	$(LINT) staticcheck $$(go list ./... | grep -v '^weir/infra/weir') # infra/weir is generated
	go build -C .ci/tools/lint -o ../../../bin/imports ./imports && bin/imports ./...
	cd .ci/tools/lint && go test ./...

test: SETUP := --tests
test: setup build spark static ## run all tests, including end-to-end tests in containers, and list the slowest
	@rm -rf bin/times
	$(TEST) $(UNIT)
	@$(MAKE) --no-print-directory --jobs=2 shared own
	@$(MAKE) --no-print-directory alone
	@echo "slowest tests:" && cat bin/times/*.json | $(LINT) gotestsum tool slowest --threshold 10s --num 25

# Most end-to-end tests share a cluster. Tests with the build constraint !shared create separate machines, and the two sets
# run concurrently. More parallelism increases the total time, because clusters keep polling while they compete for the CPUs.
.PHONY: shared own alone
shared:
	WEIR_E2E_BARE=e2e-shared WEIR_E2E_BARE_SUBNET=172.30.76.0/24 $(GOTEST) --format testname -- $(QUICK) -timeout 90m -tags shared -skip '$(ALONE)' ./testenv/...
own:
	WEIR_E2E_STACK=e2e-own $(GOTEST) --format testname -- $(QUICK) -timeout 90m -tags own ./testenv/e2e
alone:
	$(GOTEST) --format testname -- $(QUICK) -timeout 30m -run '$(ALONE)' ./testenv/e2e

PREFIX ?= /usr/local
# Expand a leading ~/, because some shells do not expand it in an argument such as PREFIX=~/.local.
override PREFIX := $(patsubst ~/%,$(HOME)/%,$(PREFIX))
OS = $(shell go env GOOS) $(shell go env GOARCH)

install: build ## install ops and its support files, for use in any directory (PREFIX=/usr/local, DESTDIR=)
	@.ci/tools/package/stage.sh $(OS) "$(DESTDIR)$(PREFIX)"
	@echo "installed $(PREFIX)/bin/ops; the manual is in $(PREFIX)/share/doc/weir"
	@case "$(DESTDIR):$$PATH:" in /* | *":$(PREFIX)/bin:"*) ;; *) echo 'to add it to your PATH, run: export PATH="$(PREFIX)/bin:$$PATH"' ;; esac

package: build spark ## build the packages for Linux and macOS in dist/
	@.ci/tools/package/package.sh dist

bench: setup build ## run the benchmarks (ROWS=install,noop selects rows; RESUME=1 resumes a run; WRITE=1 updates docs/reference/performance.md)
	@go build -o bin/bench ./testenv/bench
	@bin/bench $(if $(ROWS),-rows $(ROWS)) $(if $(RESUME),-resume) $(if $(WRITE),-write)

soak: SETUP := --tests
soak: setup build spark ## run the long fault-injection tests (WEIR_SOAK_ROUNDS=20) and fuzz the parsers (FUZZTIME=1m each)
	go test -timeout 26h -count 1 -v -tags soak -run 'Soak|CutOff|DiesWithin|Interrupted|Leaves|Instances|NotFit|ToTheLetter|FromAnArchive|TakenOver|NothingIsLost' ./testenv/e2e ./ops/internal/drive ./jobs/popularity ./jobs/behavior ./jobs/spark
	@grep -roE '^func Fuzz[A-Za-z0-9]+' --include='*_test.go' . | sed -E 's|/[^/]*:func| |' | while read -r dir target; do \
	  go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) "$$dir" || exit 1; done

clean: ## remove build output, but keep stacks and their state
	rm -rf bin/ops bin/pulumi-resource-weir bin/jobs bin/bench bin/imports bin/times coverage.out

.PHONY: setup
setup:
	@testenv/setup.sh $(SETUP)
